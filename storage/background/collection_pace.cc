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
}

void CollectionPace::OnRest() {
  debt_max_ = 0;
  debt_ = 0;
}

// Others only add meanwhile, so the debt cannot fall below 0.
void CollectionPace::OnStep() { debt_ -= std::min(debt_.load(), kRecordsPerStep); }

uint64_t CollectionPace::Charge(const Size& write) {
  if (debt_max_ == 0) return 0;
  const uint64_t record_count = RecordsOf(write);
  debt_ += record_count;
  return is_late() ? (record_count + kRecordsPerStep - 1) / kRecordsPerStep : 0;
}

bool CollectionPace::is_late() const {
  const uint64_t debt_max = debt_max_;
  return debt_max != 0 && debt_ > debt_max;
}

}  // namespace slipstream::storage
