#include "node/clock/expiry_horizon.h"

#include <algorithm>

namespace slipstream::node {
namespace {

constexpr int kReadingsPerGrace = 4;

}  // namespace

absl::optional<absl::Time> ExpiryHorizon::Observe(absl::Time wall, absl::Duration steady) {
  if (!readings_.empty() && steady < readings_.back().steady + grace_ / kReadingsPerGrace) {
    return absl::nullopt;
  }
  readings_.push_back({.steady = steady, .wall = wall});
  while (readings_.size() > 1 && readings_[1].steady <= steady - grace_) readings_.pop_front();
  if (readings_.front().steady > steady - grace_) return absl::nullopt;
  return std::min_element(readings_.begin(), readings_.end(),
                          [](const Reading& a, const Reading& b) { return a.wall < b.wall; })
      ->wall;
}

}  // namespace slipstream::node
