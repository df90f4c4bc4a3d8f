// Arrival: whether a node that has started should be sent clients yet, and whether the next one may
// be stopped. It has arrived when it has paid its first debt (debt.h), votes, and is reached by
// them.
//
// Only peers that it reaches are waited for, so a node that is cut off arrives too. And it arrives
// once: after a partition or an upgrade all members may be catching up at the same time, and must
// not all turn their clients away.
#ifndef SLIPSTREAM_GOSSIP_MARKS_ARRIVAL_H_
#define SLIPSTREAM_GOSSIP_MARKS_ARRIVAL_H_

#include <string>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/marks/debt.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/round.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

// Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class Arrival {
 public:
  // How long a node looks for a peer before it considers itself cut off. The network of a new host
  // or pod may come up a moment after its programs.
  static constexpr absl::Duration kSearchTime = absl::Seconds(10);
  // How long a node waits to be called back. Peers may cache its old address for half a minute, and
  // some nodes cannot be called at all.
  static constexpr absl::Duration kCallBackTime = absl::Seconds(60);

  // `actor` is this node's. The others must outlive this object.
  Arrival(base::ActorId actor, const PeerMarks* peer_marks, const Ledger* ledger,
          const Round* round, const Debt* debt)
      : actor_(actor), peer_marks_(*peer_marks), ledger_(*ledger), round_(*round), debt_(*debt) {}

  // Checks whether the node has arrived, after Debt::Review. The first call counts as the node's
  // start.
  void Review(absl::Time now);
  // Takes the place of Review while the node has no seat, and knows of none that it will inherit.
  // It then waits only while a seat may yet turn out to be its own, and does not arrive for good.
  void ReviewOutside(absl::Time now);
  // When Review is due even if nothing happens.
  absl::Time next_review() const { return next_review_; }

  // What the node waited for at the last Review, in words; empty: nothing.
  const std::string& awaited() const { return awaited_; }

 private:
  std::string AwaitedOf(const Member& member, absl::Duration uptime) const;

  const base::ActorId actor_;
  const PeerMarks& peer_marks_;
  const Ledger& ledger_;
  const Round& round_;
  const Debt& debt_;
  absl::optional<absl::Time> started_at_;
  absl::Time next_review_ = absl::InfiniteFuture();
  bool has_arrived_ = false;
  std::string awaited_ = "it has yet to call its peers";
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_ARRIVAL_H_
