// Backpressure: decides whether a node's writers should wait for one peer to take its pushes.
//
// A push that finds the peer's queue full is given up, and a catch-up then costs both nodes many
// times as much. So a writer that outruns a peer is slowed to that peer's pace. But a write at
// level ONE must go on without a peer: one that does not get on is not waited for any more, until
// it has caught up.
#ifndef SLIPSTREAM_GOSSIP_BACKPRESSURE_H_
#define SLIPSTREAM_GOSSIP_BACKPRESSURE_H_

#include "absl/time/time.h"

namespace slipstream::gossip {

// How much waits to be pushed to a peer.
enum class Backlog { kNone, kShort, kLong };

// Not thread-safe; owned by the replica's protocol path, one for each peer. `now` never goes back.
class Backpressure {
 public:
  // So long on end writers wait for a peer, for each of Gossip::turn_count; and at most.
  static constexpr absl::Duration kPatiencePerTurn = absl::Milliseconds(250);
  static constexpr absl::Duration kPatienceMax = absl::Seconds(1);

  // Returns whether writers should wait now.
  bool Observe(Backlog backlog, int turn_count, absl::Time now);

  // When Observe is due even if the backlog stays as it is.
  absl::Time next_tick() const { return waits_until_; }

 private:
  absl::Time waits_until_ = absl::InfiniteFuture();  // The infinite future while nobody waits.
  bool is_given_up_ = false;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_BACKPRESSURE_H_
