#include "node/calls/access_log.h"

#include <utility>

namespace slipstream::node {

void AccessLog::AddAction(Entry entry) {
  absl::MutexLock lock(&mutex_);
  ++entries_.actions[std::move(entry)];
}

void AccessLog::AddRefusal(Entry entry) {
  absl::MutexLock lock(&mutex_);
  const bool has_room =
      entries_.refusals.size() < kRefusalsMax || entries_.refusals.contains(entry);
  ++(has_room ? entries_.refusals[std::move(entry)] : entries_.other_refusal_count);
}

AccessLog::Entries AccessLog::Take() {
  absl::MutexLock lock(&mutex_);
  return std::exchange(entries_, {});
}

}  // namespace slipstream::node
