#include "storage/sorted_log/sorted_log.h"

#include <utility>

namespace slipstream::storage {

SortedLog::SortedLog() { view_.runs = std::make_shared<const RunSet>(Runs()); }

SortedLog::View SortedLog::view() const {
  absl::ReaderMutexLock lock(&mutex_);
  return view_;
}

uint64_t SortedLog::generation() const {
  absl::ReaderMutexLock lock(&mutex_);
  return view_.generation;
}

Runs SortedLog::runs() const {
  absl::ReaderMutexLock lock(&mutex_);
  return view_.runs->runs();
}

void SortedLog::Replace(Runs runs) {
  auto run_set = std::make_shared<const RunSet>(std::move(runs));
  absl::MutexLock lock(&mutex_);
  view_.runs.swap(run_set);
  ++view_.generation;
}

}  // namespace slipstream::storage
