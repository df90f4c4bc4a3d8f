#include "node/clock/clock_leaps.h"

#include <cstdlib>

namespace slipstream::node {
namespace {

// The two clocks are not read at the same instant.
constexpr int64_t kReadingErrorMs = 1000;

}  // namespace

bool ClockLeaps::Observe(absl::Time wall, absl::Duration steady) {
  const int64_t offset_ms = absl::ToUnixMillis(wall - steady);
  if (const int64_t known_ms = offset_ms_;
      known_ms != kUnknown && std::abs(offset_ms - known_ms) <= kReadingErrorMs) {
    return false;
  }
  absl::MutexLock lock(&mutex_);
  const int64_t step_ms = offset_ms_ == kUnknown ? 0 : offset_ms - offset_ms_;
  const bool has_leapt = absl::Milliseconds(std::abs(step_ms)) > step_max_;
  // In this order, so that whoever finds the offset unchanged also finds the leap.
  if (has_leapt) pending_ms_ += step_ms;
  offset_ms_ = offset_ms;
  return has_leapt;
}

}  // namespace slipstream::node
