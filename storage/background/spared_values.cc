#include "storage/background/spared_values.h"

#include <algorithm>

namespace slipstream::storage {

void SparedValues::Set(const ListRange& range, base::Hlc after) {
  absl::MutexLock lock(&mutex_);
  std::erase_if(ranges_, [&range](const auto& each) { return each.first == range; });
  base::Hlc least = after;
  for (const auto& each : ranges_) least = std::min(least, each.second);
  ranges_.emplace_back(range, after);
  least_after_.store(least, std::memory_order_relaxed);
}

bool SparedValues::Has(absl::string_view key, base::Hlc hlc) const {
  if (hlc <= least_after()) return false;
  absl::MutexLock lock(&mutex_);
  return std::any_of(ranges_.begin(), ranges_.end(), [key, hlc](const auto& each) {
    return hlc > each.second && each.first.Contains(key);
  });
}

}  // namespace slipstream::storage
