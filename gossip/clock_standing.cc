#include "gossip/clock_standing.h"

#include <algorithm>
#include <utility>

#include "gossip/clock_check.h"

namespace slipstream::gossip {

ClockStanding::Trust ClockStanding::trust() const {
  if (IsBeyondSkew(error_)) return Trust::kWrong;
  return is_proven_ ? Trust::kTrusted : Trust::kUnproven;
}

absl::optional<absl::Duration> ClockStanding::AheadOf(const std::string& endpoint) const {
  const auto found = comparisons_.find(endpoint);
  return found == comparisons_.end() ? absl::nullopt : absl::make_optional(found->second.ahead);
}

void ClockStanding::OnStep(absl::Duration step) {
  const bool is_wrong = trust() == Trust::kWrong;
  if (!is_wrong && !IsBeyondSkew(step)) return;
  challengers_.clear();
  // Without a majority, nobody could ever clear a clock that was just set right.
  if (is_sole_judge_ || !(is_wrong || (is_proven_ && expects_verdict_))) return StartOver();
  is_error_a_guess_ = is_error_a_guess_ || !is_wrong;
  error_ += step;
  BeginEra();
}

void ClockStanding::OnSuspend() {
  challengers_.clear();
  Doubt();
}

void ClockStanding::OnCompared(const std::string& endpoint, uint64_t era,
                               const Comparison& comparison) {
  if (era != era_) return;
  if (comparison.is_trusted) OnTrustedTime(endpoint, comparison.ahead);
  comparisons_[endpoint] = comparison;
  if (IsBeyondSkew(comparison.ahead)) is_error_a_guess_ = false;
}

void ClockStanding::OnFutureVersion(const std::string& endpoint) {
  // If the peer had such a version when the clocks were compared, the verdict has allowed for it.
  const auto found = comparisons_.find(endpoint);
  if (found != comparisons_.end() && !found->second.has_future_version) Doubt();
}

void ClockStanding::OnTrustedTime(const std::string& endpoint, absl::Duration ahead) {
  if (ahead <= skew_max_) {
    challengers_.erase(endpoint);
  } else if (trust() == Trust::kTrusted && challengers_.insert(endpoint).second) {
    Doubt();
  }
}

absl::Duration ClockStanding::WitnessedError(const Jury& jury) const {
  absl::Duration error;
  for (const std::string& endpoint : jury.reachable) {
    const auto found = comparisons_.find(endpoint);
    if (found == comparisons_.end() || !IsBeyondSkew(found->second.ahead)) return {};
    if (found->second.is_trusted) error = -found->second.ahead;
  }
  return error;
}

void ClockStanding::Judge(const Jury& jury, absl::Time now) {
  const size_t judge_count = jury.voter_count + 1;
  is_sole_judge_ = judge_count == 1;
  expects_verdict_ = jury.is_voter && 2 * (jury.reachable.size() + 1) > judge_count;
  // The node had been cut off before the step, and has only now found that out.
  if (trust() == Trust::kWrong && is_error_a_guess_ && has_met_silence_ && !expects_verdict_)
    StartOver();
  std::vector<absl::Duration> differences;
  size_t agreeing_count = 1;
  for (const std::string& endpoint : jury.reachable) {
    const absl::optional<absl::Duration> ahead = AheadOf(endpoint);
    if (!ahead.has_value()) continue;
    differences.push_back(*ahead);
    if (!IsBeyondSkew(*ahead)) ++agreeing_count;
  }
  absl::Duration error = OwnClockError(std::move(differences), judge_count);
  // A majority has confirmed the time of a trusted peer, and may be out of reach now.
  const bool has_verdict = 2 * agreeing_count > judge_count || IsBeyondSkew(error);
  if (!has_verdict && trust() == Trust::kUnproven) error = WitnessedError(jury);
  if (2 * agreeing_count > judge_count || IsBeyondSkew(error)) {
    error_ = error;
    is_proven_ = true;
    is_error_a_guess_ = false;
  }
  // A node reviews its peers once before it knows the time.
  if (now == absl::InfinitePast()) return;
  wait_end_ = std::min(wait_end_, now + kWaitMax);
  has_waited_ = now >= wait_end_;
}

void ClockStanding::StartOver() {
  error_ = absl::ZeroDuration();
  Doubt();
}

void ClockStanding::Doubt() {
  BeginEra();
  is_proven_ = is_sole_judge_;
  has_waited_ = false;
  wait_end_ = absl::InfiniteFuture();
}

void ClockStanding::BeginEra() {
  ++era_;
  comparisons_.clear();
  has_met_silence_ = false;
}

}  // namespace slipstream::gossip
