#include "storage/key_state.h"

#include <algorithm>
#include <bit>

namespace slipstream::storage {
namespace {

constexpr int kHlcCounterBits = 16;  // See base::Hlc.
constexpr uint64_t kMsPerSecond = 1000;
constexpr uint64_t kStepsPerLifetime = 8;

// Returns the first whole second after the time in `hlc`.
uint64_t SecondAfter(base::Hlc hlc) { return (hlc >> kHlcCounterBits) / kMsPerSecond + 1; }

}  // namespace

KeyState BoundOf(base::Hlc hlc, uint64_t expires_at_ms) {
  const uint64_t written = SecondAfter(hlc);
  const uint64_t end = std::max(written, expires_at_ms / kMsPerSecond + 1);
  const uint64_t step = std::bit_floor(std::max<uint64_t>((end - written) / kStepsPerLifetime, 1));
  return static_cast<KeyState>(std::clamp((end + step - 1) & ~(step - 1),
                                          static_cast<uint64_t>(KeyState::kLeastBound),
                                          static_cast<uint64_t>(KeyState::kGreatestBound)));
}

bool HasLapsed(KeyState state, const Floor& floor) {
  if (!IsBound(state) || state == KeyState::kGreatestBound) return false;
  const uint64_t bound_ms = static_cast<uint64_t>(state) * kMsPerSecond;
  return floor.Forgets(bound_ms << kHlcCounterBits, bound_ms);
}

}  // namespace slipstream::storage
