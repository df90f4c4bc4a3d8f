// Transfer: the state transfer of one node into one epoch. After it the node has every write that
// reached a level in an earlier epoch, and is *ready*.
//
// It takes a catch-up, in this epoch, from a member that is ready; or from a majority of the last
// epoch's voters, who were ready there; or from all of those. Each of them has entered the epoch by
// then, and so confirms no write of the last one any more.
//
// Writes move between those voters meanwhile. So when one turns out to have lost its data, the
// catch-ups from the others are made again: it may have passed a write on to them before.

#ifndef SLIPSTREAM_GOSSIP_MEMBERS_TRANSFER_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_TRANSFER_H_

#include <set>
#include <vector>

#include "absl/time/time.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/members/epoch.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// Not thread-safe; owned by the replica's protocol path, which makes a new one for each epoch.
class Transfer {
 public:
  // Both must outlive this object. The node has entered the epoch at `now`.
  Transfer(const Epoch* epoch, const PeerMarks* peer_marks, absl::Time now)
      : epoch_(*epoch), peer_marks_(*peer_marks), farewell_end_(now + kFarewellMax) {}

  // A catch-up from `actor`, the node at `seat`, has succeeded. `before` is what that node had told
  // when it began.
  void OnCaughtUp(SeatId seat, base::ActorId actor, const EpochProgress& before);

  // The greatest EpochProgress::window_end of those nodes.
  base::Hlc window_end() const { return window_end_; }

  // `own` is this node's seat, and `was_ready` as in EpochProgress.
  bool IsDone(SeatId own, bool was_ready, absl::Time now) const;
  // Returns the members from which a catch-up would help now.
  std::vector<NodeId> Sources(SeatId own, bool was_ready) const;

  // How long an otherwise ready node waits for the last writes of a removed member.
  static constexpr absl::Duration kFarewellMax = absl::Milliseconds(500);
  absl::Time farewell_end() const { return farewell_end_; }

 private:
  bool HasEnough(SeatId own, bool was_ready) const;

  const Epoch& epoch_;
  const PeerMarks& peer_marks_;
  const absl::Time farewell_end_;
  bool is_from_ready_ = false;
  base::Hlc window_end_ = 0;
  std::set<SeatId> caught_up_;
  std::set<SeatId> sound_;  // The seats in `caught_up_` that were ready in the previous epoch.
  std::set<base::ActorId> recovering_;  // The voters' lives whose loss is taken into account.
};

// Returns the progress that `peer` has reported, but as recovering if its log was rolled back.
EpochProgress Believed(const PeerMarks& peer_marks, const PeerMarks::Peer& peer);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_TRANSFER_H_
