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
  kNothing,   // The audit succeeded, but moved no new record.
  kFailed,
};

// Not thread-safe; owned by Gossip, one for each peer.
class Difference {
 public:
  explicit Difference(absl::Duration interval) : interval_(interval) {}

  // Compares the roots as of `now`. Equal ones forget everything, backoff included.
  void Observe(const base::Digest& own, const base::Digest& theirs, absl::Time now);
  // Schedules the next audit. Useless audits back off exponentially, up to kBackoffIntervalsMax
  // intervals plus 50% jitter. After kRepaired the next audit may begin at once, until this side
  // has audited for kTurnIntervals. Then the other side gets a turn: under constant writes a node
  // knows only by an audit of its own that the copies agree.
  void OnAuditEnded(AuditOutcome outcome, absl::Time now, base::Random& rng);
  // Notes that the difference is being repaired otherwise, which resets neglected() and prompt().
  void OnAttended(absl::Time now);
  // Changes the interval in which all waits are measured, and resets the backoff.
  void SetInterval(absl::Duration interval);
  // A peer that was away and is back deserves an audit without delay.
  void ForgetBackoff();

  bool exists() const { return exists_; }
  // The earliest time for the next audit.
  absl::Time not_before() const { return not_before_; }
  // The last audit brought something and the roots differ still: go on at once.
  bool prompt() const { return prompt_; }
  // Whether nobody seems to repair the difference: neither root has changed for half an interval,
  // or it has lasted for kPatienceIntervals.
  bool neglected(absl::Time now) const;

  static constexpr int kBackoffIntervalsMax = 16;
  static constexpr int kPatienceIntervals = 8;
  static constexpr int kTurnIntervals = 16;

 private:
  absl::Duration interval_;
  bool exists_ = false;
  base::Digest own_;
  base::Digest theirs_;
  absl::Time since_;            // Since when the roots have differed with nobody repairing.
  absl::Time unchanged_since_;  // When either root last changed.
  absl::Duration backoff_ = absl::ZeroDuration();
  absl::Time not_before_ = absl::InfinitePast();
  absl::Time turn_since_ = absl::InfiniteFuture();  // When this turn's first audit ended.
  bool prompt_ = false;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_DIFFERENCE_H_
