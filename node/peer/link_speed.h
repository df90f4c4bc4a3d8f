// LinkSpeed: what late calls have shown of the link to one peer.
//
// On a slow link, records take longer than a call may, and gossip waits behind them in the same
// connection. The peer would count as down, and the same records would be sent again for ever.
// The rules: docs/internals/replication.md, "Slow links".
#ifndef SLIPSTREAM_NODE_PEER_LINK_SPEED_H_
#define SLIPSTREAM_NODE_PEER_LINK_SPEED_H_

#include "absl/time/time.h"

namespace slipstream::node {

// Thread-compatible. Each `now` is of the steady clock.
class LinkSpeed {
 public:
  // A link counts as slow for so long after a late call.
  static constexpr absl::Duration kMemory = absl::Minutes(10);
  static constexpr absl::Duration kTimeoutMax = absl::Minutes(10);
  // A link that records fill loses packets, and TCP may take so long to get an exchange through.
  static constexpr absl::Duration kPatience = absl::Seconds(15);

  // An exchange of roots has run out of time, although there was a connection.
  void NoteLateExchange(absl::Duration now) { NoteLate(absl::ZeroDuration(), now); }
  void NoteAnsweredExchange(absl::Duration now) { answered_at_ = now; }
  // A bulk call has run out of `timeout`.
  void NoteTimeout(absl::Duration timeout, absl::Duration now);
  // A bulk call has succeeded, but `took` longer than its usual timeout.
  void NoteLateAnswer(absl::Duration took, absl::Duration now) { NoteLate(2 * took, now); }

  bool IsSlow(absl::Duration now) const { return now < slow_until_; }
  // Returns the time for a bulk call that would get `usual` on a quick link.
  absl::Duration BulkTimeout(absl::Duration usual, absl::Duration now) const;
  // The same for an exchange of roots.
  absl::Duration ExchangeTimeout(absl::Duration usual, absl::Duration now) const;

 private:
  void NoteLate(absl::Duration needed, absl::Duration now);

  absl::Duration slow_until_ = -absl::InfiniteDuration();
  absl::Duration bulk_timeout_;
  absl::Duration answered_at_ = -absl::InfiniteDuration();
  bool was_filled_ = false;  // The peer has answered gossip while a bulk call ran out of time.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_LINK_SPEED_H_
