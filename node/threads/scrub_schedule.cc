#include "node/threads/scrub_schedule.h"

#include <algorithm>

namespace slipstream::node {
namespace {

// What a step counts for at least: finding nothing to read is work, too.
constexpr uint64_t kScrubStepBytesMin = 16 << 10;
// So much of the time in which there was other work is made up for.
constexpr absl::Duration kScrubArrearsMax = absl::Milliseconds(50);

}  // namespace

void ScrubSchedule::SetOptions(const ScrubOptions& options) {
  if (options.bytes_per_second != options_.bytes_per_second)
    next_step_at_ = -absl::InfiniteDuration();
  options_ = options;
}

bool ScrubSchedule::BeginStep(absl::Duration now) {
  if (options_.bytes_per_second == 0 || now < next_step_at_) return false;
  if (!is_in_pass_) {
    if (now < NextPassAt()) return false;
    is_in_pass_ = true;
    suspects_damage_ = false;
    pass_began_at_ = now;
  }
  next_step_at_ = std::max(next_step_at_, now - kScrubArrearsMax);
  return true;
}

void ScrubSchedule::EndStep(uint64_t bytes) {
  next_step_at_ += absl::Seconds(static_cast<double>(std::max(bytes, kScrubStepBytesMin)) /
                                 static_cast<double>(options_.bytes_per_second));
}

absl::Duration ScrubSchedule::NextPassAt() const {
  if (suspects_damage_) return pass_began_at_ + std::min(options_.interval, kSuspicionPause);
  if (pass_began_at_ < started_at_)
    return started_at_ + std::min(options_.interval, kFirstPassDelay);
  return pass_began_at_ + options_.interval;
}

}  // namespace slipstream::node
