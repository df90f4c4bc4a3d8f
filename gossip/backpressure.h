// Backpressure: decides whether a node's writers should wait for one peer to take its pushes.
//
// A push that finds the peer's queue full is given up, and a catch-up then costs both nodes many
// times as much. So a writer that outruns a peer is slowed to that peer's pace. But a write at
// level ONE must go on without a peer: one that takes no push is soon not waited for any more. If
// it then takes one after all, it is slow and not gone, and writers wait longer for its next ones.
#ifndef SLIPSTREAM_GOSSIP_BACKPRESSURE_H_
#define SLIPSTREAM_GOSSIP_BACKPRESSURE_H_

#include "absl/time/time.h"

namespace slipstream::gossip {

// How much waits to be pushed to a peer.
enum class Backlog { kNone, kShort, kLong };

// Not thread-safe; owned by the replica's protocol path, one for each peer. `now` never goes back.
class Backpressure {
 public:
  // The longest that one answer to a writer is delayed.
  static constexpr absl::Duration kHoldMax = absl::Seconds(1);
  // Writers wait for a peer to take a push for kPatiencePerTurn times Gossip::turn_count, up to
  // kPatienceMax.
  static constexpr absl::Duration kPatiencePerTurn = absl::Milliseconds(250);
  static constexpr absl::Duration kPatienceMax = absl::Seconds(1);
  // How long writers wait for a slow peer, whose pushes may queue behind its background work.
  static constexpr absl::Duration kPatienceWithSlow = absl::Seconds(5);
  // A peer is no longer slow when its backlog has not been long for this time.
  static constexpr absl::Duration kSlowFor = absl::Minutes(1);

  // Returns whether writers should wait now.
  bool Observe(Backlog backlog, int turn_count, absl::Time now);
  // The peer has taken a push, or one has failed. Call Observe next.
  void OnPushed(absl::Time now);
  void OnFailed();

  // When Observe is due even if the backlog stays as it is.
  absl::Time next_tick() const { return waits_until_; }

 private:
  absl::Time waits_until_ = absl::InfiniteFuture();  // The infinite future while nobody waits.
  absl::Time slow_until_ = absl::InfinitePast();
  bool is_given_up_ = false;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_BACKPRESSURE_H_
