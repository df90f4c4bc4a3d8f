// Difference: how long the roots of two nodes have differed, and how their audits have fared.
//
// It decides from times alone whether an audit may begin now. Which side begins, and how many
// audits run at once, is for Gossip to decide.
#ifndef SLIPSTREAM_GOSSIP_DIFFERENCE_H_
#define SLIPSTREAM_GOSSIP_DIFFERENCE_H_

#include "absl/time/time.h"
#include "base/digest.h"
#include "base/random.h"

namespace slipstream::gossip {

// How an audit ended.
enum class AuditOutcome {
  kRepaired,  // Some record was newer than what one of the sides had.
  kNothing,   // It ended well and moved nothing new: the difference was on its way otherwise.
  kFailed,
};

// Not thread-safe; owned by Gossip, one for each peer.
class Difference {
 public:
  explicit Difference(absl::Duration interval) : interval_(interval) {}

  // Compares the roots as of `now`. Equal ones forget everything, backoff included.
  void Observe(const base::Digest& own, const base::Digest& theirs, absl::Time now);
  // Makes the next audit wait: the longer, the more of them in a row were of no use, but never
  // longer than kBackoffIntervalsMax intervals and half as much again for chance. kRepaired makes
  // it prompt instead, until this side has had its turn for kTurnIntervals. Then it waits until the
  // other side has lost patience: under constant writes a node knows only by an audit of its own
  // that the copies agree.
  void OnAuditEnded(AuditOutcome outcome, absl::Time now, base::Random& rng);
  // Another node is repairing it at `now`: patience begins anew, and it is not prompt.
  void OnAttended(absl::Time now);
  // Measures patience by another interval from now on, and begins with no backoff.
  void SetInterval(absl::Duration interval);
  // A peer that was away and is back deserves an audit without delay.
  void ForgetBackoff();

  bool exists() const { return exists_; }
  // No audit before this.
  absl::Time not_before() const { return not_before_; }
  // The last audit brought something and the roots differ still: go on at once.
  bool prompt() const { return prompt_; }
  // Nobody seems to repair it: neither root has moved for half an interval, or it has lasted for
  // kPatienceIntervals of them.
  bool neglected(absl::Time now) const;

  static constexpr int kBackoffIntervalsMax = 16;
  static constexpr int kPatienceIntervals = 8;
  static constexpr int kTurnIntervals = 16;

 private:
  absl::Duration interval_;
  bool exists_ = false;
  base::Digest own_;
  base::Digest theirs_;
  absl::Time since_;            // The roots differ, unattended, since then,
  absl::Time unchanged_since_;  // and are what they are now since then.
  absl::Duration backoff_ = absl::ZeroDuration();
  absl::Time not_before_ = absl::InfinitePast();
  absl::Time turn_since_ = absl::InfiniteFuture();  // The end of its first audit.
  bool prompt_ = false;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_DIFFERENCE_H_
