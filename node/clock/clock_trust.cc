#include "node/clock/clock_trust.h"

#include <algorithm>
#include <utility>

#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/clock_check.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

// A clock that goes back by more has been set, and may have dropped further values.
constexpr absl::Duration kSetBackMin = absl::Seconds(1);

}  // namespace

absl::Status ReadClock::DisputedError() {
  return base::WithReason(
      absl::UnavailableError("this node cannot tell which keys have expired, as its clock differs "
                             "from those of most members; set it right, and use another node "
                             "until then"),
      base::kReasonClockWrong);
}

absl::Status ClockTrust::Check(const storage::ReadResult& read, const ReadClock& clock) const {
  SLIP_RETURN_IF_ERROR(clock.Check(read.expires_at_ms));
  if (read.found || read.expires_at_ms <= given_up_until_ms_.load(std::memory_order_relaxed) ||
      storage::IsExpired(read.expires_at_ms, clock.time()) || !AwaitsHealing(clock)) {
    return absl::OkStatus();
  }
  return base::WithReason(
      absl::DataLossError("the value was dropped before its time, while a clock was ahead"),
      base::kReasonRecordDamaged);
}

absl::StatusOr<bool> ClockTrust::Step(storage::Engine& engine, absl::Time wall) {
  {
    absl::MutexLock lock(&mutex_);
    if (wall < std::exchange(last_wall_, wall) - kSetBackMin) {
      given_up_until_ms_ = 0;
      searched_at_ms_ = INT64_MAX;
    }
  }
  return Search(engine, wall);
}

bool ClockTrust::NeedsSearch(const ReadClock& clock) const {
  return absl::ToUnixMillis(clock.time() + kSetBackMin) < searched_at_ms_ && AwaitsHealing(clock);
}

absl::StatusOr<bool> ClockTrust::Search(storage::Engine& engine, absl::Time wall) {
  const ReadClock clock = ForRead(wall);
  if (clock.is_disputed() || !gossip::IsSet(wall)) {
    searched_at_ms_ = INT64_MAX;
    return engine.FindLostValues(absl::InfiniteFuture());
  }
  const absl::Time judged_at =
      std::max(wall, absl::FromUnixMillis(static_cast<int64_t>(given_up_until_ms_)));
  SLIP_ASSIGN_OR_RETURN(bool has_more, engine.FindLostValues(judged_at));
  // The walk that has just ended may have begun under the wrong clock.
  if (!has_more && NeedsSearch(clock)) {
    SLIP_ASSIGN_OR_RETURN(has_more, engine.FindLostValues(judged_at));
  }
  if (!has_more) searched_at_ms_ = absl::ToUnixMillis(wall);
  return has_more;
}

bool ClockTrust::AwaitsHealing(const ReadClock& clock) const {
  return has_peers_ && !clock.is_disputed() && gossip::IsSet(clock.time());
}

void ClockTrust::Count(const storage::EngineStats& stats) {
  storage::LostValueStats lost = stats.lost_values;
  lost.count = std::min(lost.count, stats.damaged_key_count);
  {
    absl::MutexLock lock(&mutex_);
    lost_ = lost.last_expiry_ms > given_up_until_ms_ ? lost : storage::LostValueStats();
    if (lost_.count == 0 || has_peers_) return;
  }
  GiveUp(lost);
}

storage::LostValueStats ClockTrust::lost() const {
  absl::MutexLock lock(&mutex_);
  return lost_;
}

void ClockTrust::GiveUp(const storage::LostValueStats& asked) {
  absl::MutexLock lock(&mutex_);
  if (lost_.count == 0 || lost_.total_count != asked.total_count) return;
  given_up_until_ms_ = std::min<uint64_t>(lost_.last_expiry_ms, INT64_MAX);
  given_up_count_ += std::exchange(lost_, {}).count;
}

uint64_t ClockTrust::given_up_count() const {
  absl::MutexLock lock(&mutex_);
  return given_up_count_;
}

}  // namespace slipstream::node
