// Stability: how far one node can vouch, in one epoch, that it has every write of every member; and
// how far all members can. The first is its stable mark, the second the next floor.
//
// A member's closed timestamp says that it will sign nothing more at or below it. After a catch-up
// that began with that word, this node has all that the member has written up to there. No timer
// has a part in this: a member that is silent holds both marks where they are.

#ifndef SLIPSTREAM_GOSSIP_MEMBERS_STABILITY_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_STABILITY_H_

#include <map>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/marks/floor.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/members/epoch.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// Not thread-safe; owned by the replica's protocol path.
class Stability {
 public:
  // Both must outlive this object. `own` is this node.
  Stability(NodeId own, const Epoch* epoch, const PeerMarks* peer_marks)
      : own_(own), epoch_(*epoch), peer_marks_(*peer_marks) {}

  // Forgets the closed timestamps and offers of the previous epoch.
  void OnNewEpoch();
  // A catch-up from `node_id` has succeeded; `closed` is 0 unless that node was ready.
  void OnCaughtUp(NodeId node_id, base::Hlc closed, absl::Time now);
  // Records the floors that the ready members offer.
  void NoteOffers();

  // The next three are for a node that is ready, and whose greatest HLC is `last_hlc`.

  base::Hlc StableMark(base::Hlc last_hlc) const;
  // Returns the members whose closed timestamps should be asked for: each once in `period`.
  std::vector<NodeId> Sources(base::Hlc last_hlc, absl::Duration period, absl::Time now);
  // Returns the least of all offers.
  Floor Agreed(const Floor& own_offer) const;

 private:
  struct Told {
    base::Hlc closed = 0;
    absl::optional<absl::Time> closed_at;  // When `closed` was last fetched, or else first needed.
    Floor offer;
  };

  const NodeId own_;
  const Epoch& epoch_;
  const PeerMarks& peer_marks_;
  std::map<NodeId, Told> told_;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_STABILITY_H_
