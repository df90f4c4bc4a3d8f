#include "storage/background/collection_pace.h"

#include <algorithm>
#include <cstdint>

namespace slipstream::storage {
namespace {

uint64_t RecordsOf(const CollectionPace::Size& size) {
  return size.record_count + size.bytes / CollectionPace::kBytesPerRecord;
}

}  // namespace

void CollectionPace::OnWork(const Size& store, uint64_t slack_bytes) {
  debt_max_ = std::max(kDebtRecordsMin, RecordsOf(store) / kDebtDivisor) +
              slack_bytes / kSlackBytesPerRecord;
  per_step_ =
      std::min(kRecordsPerStep * (1 + slack_bytes / kSlackBytesPerMore), kRecordsPerStepMax);
}

void CollectionPace::OnRest() {
  debt_max_ = 0;
  debt_ = 0;
}

// Others only add meanwhile, so the debt cannot fall below 0.
void CollectionPace::OnStep() { debt_ -= std::min(debt_.load(), per_step_.load()); }

uint64_t CollectionPace::Charge(const Size& write) {
  if (debt_max_ == 0) return 0;
  const uint64_t record_count = RecordsOf(write);
  debt_ += record_count;
  const uint64_t per_step = per_step_;
  return is_late() ? (record_count + per_step - 1) / per_step : 0;
}

bool CollectionPace::is_late() const {
  const uint64_t debt_max = debt_max_;
  return debt_max != 0 && debt_ > debt_max;
}

}  // namespace slipstream::storage
