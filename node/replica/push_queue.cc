#include "node/replica/push_queue.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "node/record/record_check.h"
#include "storage/format/record.h"

namespace slipstream::node {

RecordRef RecordWritten(absl::Span<const storage::Mutation> mutations,
                        const storage::WriteResult& result, size_t index) {
  const storage::Mutation& mutation = mutations[index];
  return {.key = mutation.key,
          .value = mutation.value,
          .version = result.versions[index],
          .sequence = result.sequences[index],
          .expires_at_ms = mutation.expires_at_ms,
          .tombstone = mutation.kind == storage::Mutation::Kind::kDelete};
}

PushBatch MakePushBatch(absl::Span<const storage::Mutation> mutations, storage::Atomicity atomicity,
                        const storage::WriteResult& result, storage::Lsn release_lsn) {
  SLIP_CHECK(result.versions.size() == mutations.size());
  SLIP_CHECK(result.sequences.size() == mutations.size());
  PushBatch batch{.release_lsn = release_lsn};
  for (const storage::Mutation& mutation : mutations) {
    batch.bytes += mutation.key.size() + mutation.value.size() + kRecordOverheadBytes;
  }
  const size_t group_size = atomicity == storage::Atomicity::kEach ? 1 : mutations.size();
  batch.groups.Reserve(mutations.size() + 1 - group_size, batch.bytes);
  absl::InlinedVector<RecordRef, 1> group;
  for (size_t index = 0; index < mutations.size(); ++index) {
    group.push_back(RecordWritten(mutations, result, index));
    if (group.size() < group_size) continue;
    batch.groups.Add(absl::MakeConstSpan(group));
    group.clear();
  }
  return batch;
}

PushBatch MakeStoredBatch(absl::string_view stored, size_t group_bytes_max,
                          storage::Lsn release_lsn) {
  constexpr size_t kHeadsBytes = 64;
  PushBatch batch{.release_lsn = release_lsn};
  batch.groups.Reserve(/*group_count=*/1, stored.size() + kHeadsBytes);
  while (!stored.empty()) {
    size_t end = 0;
    size_t bytes = 0;
    while (end < stored.size()) {
      const storage::RecordView record = storage::ViewRecord(stored.substr(end));
      const size_t more = record.key.size() + record.header.raw_bytes + kRecordOverheadBytes;
      if (end > 0 && record.header.tx_id == 0 && bytes + more > group_bytes_max) break;
      end += record.bytes();
      bytes += more;
    }
    batch.groups.AddStored(stored.substr(0, end));
    batch.bytes += bytes;
    stored.remove_prefix(end);
  }
  return batch;
}

void PushQueue::Open() {
  if (!is_open_.exchange(true)) has_gap_ = true;
}

uint64_t PushQueue::Close() {
  absl::MutexLock lock(&mutex_);
  is_open_.store(false, std::memory_order_relaxed);
  uint64_t record_count = 0;
  for (const auto& batch : batches_) {
    for (size_t index = group_index_; index < batch->groups.size(); ++index) {
      if (FitsMessage(batch->groups[index])) record_count += batch->groups[index].record_count;
    }
    group_index_ = 0;
  }
  batches_.clear();
  bytes_ = 0;
  return record_count;
}

uint64_t PushQueue::Add(const std::shared_ptr<const PushBatch>& batch) {
  absl::MutexLock lock(&mutex_);
  if (!is_open()) return 0;
  const bool is_full = bytes_ + batch->bytes > queue_bytes_max_;
  uint64_t given_up = 0;
  // No group of a batch that fits a message is too large for one.
  const bool may_give_up = is_full || batch->bytes > message_bytes_max_;
  for (size_t index = 0; may_give_up && index < batch->groups.size(); ++index) {
    const RecordGroups::Group& group = batch->groups[index];
    if (is_full || !FitsMessage(group)) given_up += group.record_count;
  }
  if (given_up > 0 || batch->groups.empty()) has_gap_ = true;
  if (!is_full && !batch->groups.empty()) {
    batches_.push_back(batch);
    bytes_ += batch->bytes;
  }
  return given_up;
}

absl::optional<PushLoad> PushQueue::Take(size_t bytes_target) {
  absl::MutexLock lock(&mutex_);
  if (batches_.empty()) return absl::nullopt;
  const size_t bytes_max = std::min(bytes_target, message_bytes_max_);
  PushLoad load;
  load.request.groups.Reserve(/*group_count=*/1, std::min(bytes_, bytes_max));
  gossip::Stretch& stretch = load.request.stretch;
  while (!batches_.empty()) {
    const PushBatch& batch = *batches_.front();
    if (load.bytes > 0 && batch.after > passed_) return load;
    passed_ = std::max(passed_, batch.after);
    for (; group_index_ < batch.groups.size(); ++group_index_) {
      const RecordGroups::Group& group = batch.groups[group_index_];
      if (load.bytes > 0 && load.bytes + group.message_bytes > bytes_max) {
        // Groups of two threads may be interleaved: neither load has all of that part.
        stretch.through = std::min(passed_, group.first_hlc - 1);
        if (stretch.through != passed_) has_gap_ = true;
        return load;
      }
      if (load.bytes == 0) stretch.after = passed_;
      stretch.through = passed_ = std::max(passed_, group.last_hlc);
      if (!FitsMessage(group)) continue;  // Counted as given up when it was added.
      load.bytes += group.message_bytes;
      load.request.groups.AddFrom(batch.groups, group_index_);
      load.record_count += group.record_count;
      load.release_lsn = std::max(load.release_lsn, batch.release_lsn);
    }
    bytes_ -= batch.bytes;
    batches_.pop_front();
    group_index_ = 0;
  }
  if (load.bytes == 0) return absl::nullopt;
  return load;
}

size_t PushQueue::bytes() const {
  absl::MutexLock lock(&mutex_);
  return bytes_;
}

gossip::Backlog PushQueue::backlog() const {
  absl::MutexLock lock(&mutex_);
  if (bytes_ == 0) return gossip::Backlog::kNone;
  return 2 * bytes_ > queue_bytes_max_ ? gossip::Backlog::kLong : gossip::Backlog::kShort;
}

bool PushQueue::FitsMessage(const RecordGroups::Group& group) const {
  return group.record_count == 1 || group.message_bytes <= message_bytes_max_;
}

}  // namespace slipstream::node
