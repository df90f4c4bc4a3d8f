#include "node/store/write_order.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace slipstream::node {
namespace {

// Makes one of two batches whose HLCs are interleaved.
void Join(const PushBatch& other, PushBatch& batch) {
  batch.after = std::min(batch.after, other.after);
  batch.through = std::max(batch.through, other.through);
  batch.release_lsn = std::max(batch.release_lsn, other.release_lsn);
  batch.bytes += other.bytes;
  const RecordGroups own = std::exchange(batch.groups, {});
  if (own.empty() || other.groups.empty()) return;
  batch.groups.Reserve(own.size() + other.groups.size(),
                       own.bytes().size() + other.groups.bytes().size());
  size_t next = 0;  // Of `own`.
  for (size_t index = 0; index < other.groups.size(); ++index) {
    while (next < own.size() && own[next].first_hlc < other.groups[index].first_hlc) {
      batch.groups.AddFrom(own, next++);
    }
    batch.groups.AddFrom(other.groups, index);
  }
  while (next < own.size()) batch.groups.AddFrom(own, next++);
}

}  // namespace

void WriteOrder::Begin(base::Hlc floor) {
  absl::MutexLock lock(&mutex_);
  floors_.push_back(floor);
}

void WriteOrder::End(base::Hlc floor, PushBatch batch, absl::FunctionRef<void(PushBatch)> release) {
  absl::MutexLock lock(&mutex_);
  const auto begun = std::find(floors_.begin(), floors_.end(), floor);
  SLIP_CHECK(begun != floors_.end());
  floors_.erase(begun);
  if (batch.through != 0) Insert(std::move(batch));
  while (!ended_.empty() && ended_.front().through <= LeastFloor()) {
    PushBatch next = std::move(ended_.front());
    ended_.pop_front();
    bytes_ -= next.bytes;
    SLIP_CHECK(next.after >= released_);
    next.after = std::exchange(released_, next.through);
    release(std::move(next));
  }
}

void WriteOrder::Insert(PushBatch batch) {
  if (bytes_ > bytes_max_) batch.groups = {};
  bytes_ += batch.bytes;
  auto place = std::partition_point(ended_.begin(), ended_.end(), [&batch](const PushBatch& other) {
    return other.through <= batch.after;
  });
  while (place != ended_.end() && place->after < batch.through) {
    Join(*place, batch);
    place = ended_.erase(place);
  }
  if (place == ended_.end()) return ended_.push_back(std::move(batch));
  ended_.insert(place, std::move(batch));
}

base::Hlc WriteOrder::LeastFloor() const {
  return floors_.empty() ? ~base::Hlc{0} : *std::min_element(floors_.begin(), floors_.end());
}

bool WriteOrder::is_idle() const {
  absl::MutexLock lock(&mutex_);
  return floors_.empty();
}

base::Hlc WriteOrder::AwaitWritten(base::Hlc hlc) const {
  const auto have_ended = [this, hlc]()
                              ABSL_SHARED_LOCKS_REQUIRED(mutex_) { return LeastFloor() >= hlc; };
  absl::MutexLock lock(&mutex_, absl::Condition(&have_ended));
  return ended_.empty() ? released_ : ended_.back().through;
}

}  // namespace slipstream::node
