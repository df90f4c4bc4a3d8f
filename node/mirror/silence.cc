#include "node/mirror/silence.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"

namespace slipstream::node {
namespace {

// In one tick. The calls that ask for a sign of life take less, and so do pings.
constexpr uint64_t kMovedBytesMin = 2000;

}  // namespace

void Silence::NoteLife() {
  length_ = waited_ = absl::ZeroDuration();
  moved_bytes_.reset();
}

void Silence::Tick(Mirror mirror) {
  const absl::Duration tick = options_.tick();
  length_ += tick;
  waited_ = mirror == Mirror::kWaiting ? waited_ + tick : absl::ZeroDuration();
  const absl::Duration left =
      options_.silence_max - std::max(length_ - options_.heartbeat, waited_);
  if (left > tick) return moved_bytes_.reset();
  const uint64_t moved_bytes = sides_.hub.CountMovedBytes();
  if (moved_bytes >= moved_bytes_.value_or(moved_bytes) + kMovedBytesMin) return NoteLife();
  if (left < absl::ZeroDuration())
    return sides_.callbacks.End(absl::UnavailableError("the hub does not answer"));
  if (std::exchange(moved_bytes_, moved_bytes).has_value() || mirror == Mirror::kAtRest) return;
  // Its answer is a sign of life. The call also keeps the node from sending a ping, which would be
  // late behind a large value, and cost the connection.
  sides_.hub.Digest({}, gossip::Level::kOne,
                    sides_.callbacks.OnSuccess([this](const RangeDigests&) { NoteLife(); }));
}

}  // namespace slipstream::node
