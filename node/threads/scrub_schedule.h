// ScrubSchedule: when scrubbing, the search for damage, takes its next step.
#ifndef SLIPSTREAM_NODE_THREADS_SCRUB_SCHEDULE_H_
#define SLIPSTREAM_NODE_THREADS_SCRUB_SCHEDULE_H_

#include <cstdint>

#include "absl/time/time.h"

namespace slipstream::node {

struct ScrubOptions {
  // What a pass reads on average, when there is nothing else to do; 0: scrubbing is off.
  uint64_t bytes_per_second = 8 << 20;
  // From the start of one pass to that of the next.
  absl::Duration interval = absl::Hours(24);
};

// Not thread-safe; owned by Maintenance. `now` is of a steady clock.
class ScrubSchedule {
 public:
  // A node does not remember its last pass, and may be stopped every evening. So the first pass
  // comes so long after the start at the latest.
  static constexpr absl::Duration kFirstPassDelay = absl::Hours(1);
  // However often damage is suspected, passes begin at least so far apart.
  static constexpr absl::Duration kSuspicionPause = absl::Seconds(10);

  ScrubSchedule(const ScrubOptions& options, absl::Duration now)
      : options_(options), started_at_(now) {}

  // They count at once, also for a pause that has begun.
  void SetOptions(const ScrubOptions& options);
  // Asks for a whole pass soon, as damage seldom comes alone.
  void SuspectDamage() { suspects_damage_ = true; }

  // Returns whether a step is due. If so, EndStep has to follow.
  bool BeginStep(absl::Duration now);
  // The step has read `bytes`.
  void EndStep(uint64_t bytes);
  void EndPass() { is_in_pass_ = false; }

  bool is_scrubbing() const { return is_in_pass_ && options_.bytes_per_second != 0; }

 private:
  absl::Duration NextPassAt() const;

  ScrubOptions options_;
  const absl::Duration started_at_;
  absl::Duration pass_began_at_ = -absl::InfiniteDuration();
  absl::Duration next_step_at_ = -absl::InfiniteDuration();
  bool is_in_pass_ = false;
  bool suspects_damage_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_SCRUB_SCHEDULE_H_
