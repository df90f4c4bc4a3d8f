#include "node/mirror/dirty_set.h"

#include <algorithm>

#include "base/check.h"

namespace slipstream::node {
namespace {

// What a dirty key takes beside its bytes, about.
constexpr size_t kDirtyEntryBytes = 160;
// The echo of an earlier batch costs a read.
constexpr size_t kRememberedBatchCount = 8;

}  // namespace

void DirtySet::Add(std::string key, absl::Time since) {
  if (HasPlaceFor(key)) AddFound(std::move(key), since);
}

void DirtySet::AddFound(std::string key, absl::Time since) {
  Merge({.key = std::move(key), .since = since});
}

void DirtySet::AddCopyWrite(KeyAndVersion write, absl::Time since) {
  if (IsEcho(write.version) || !HasPlaceFor(write.key)) return;
  Merge({.key = std::move(write.key), .since = since, .copy_write = write.version});
}

void DirtySet::NoteOwnWrites(absl::Span<const base::Version> versions) {
  if (versions.empty()) return;
  own_writes_.emplace_back(versions.front(), versions.back().hlc);
  if (own_writes_.size() > kRememberedBatchCount) own_writes_.pop_front();
  // An echo may come before the answer to its write.
  for (const Entry& written : batch_) {
    const auto place = places_.find(written.key);
    if (place == places_.end()) continue;
    const absl::optional<base::Version>& cause = place->second->copy_write;
    if (cause.has_value() && IsEcho(*cause)) Extract(place->second);
  }
}

void DirtySet::BeginBatch(size_t count_max) {
  SLIP_CHECK(batch_.empty());
  while (batch_.size() < count_max && !queue_.empty()) batch_.push_back(Extract(queue_.begin()));
}

void DirtySet::EndBatch(size_t done_count) {
  for (; batch_.size() > done_count; batch_.pop_back()) {
    Entry& entry = batch_.back();
    if (const auto again = places_.find(entry.key); again != places_.end()) {
      Extract(again->second);
      entry.copy_write.reset();
    }
    Insert(queue_.begin(), std::move(entry));
  }
  batch_.clear();
}

const DirtySet::Entry* DirtySet::oldest() const {
  if (!batch_.empty()) return &batch_.front();
  return queue_.empty() ? nullptr : &queue_.front();
}

std::set<std::string> DirtySet::DueKeys() const {
  std::set<std::string> keys;
  for (const Entry& entry : queue_) {
    if (!entry.copy_write.has_value()) keys.insert(entry.key);
  }
  return keys;
}

void DirtySet::NoteSearchBegins() {
  is_incomplete_ = false;
  unsearched_.reset();
  // A missed change may have made such a key equal, just before the batch writes an older state.
  for (const Entry& entry : batch_) AddFound(entry.key, entry.since);
}

void DirtySet::NoteMoment(base::Hlc moment) {
  if (moment != 0) latest_ = {moment, added_count_};
}

base::Hlc DirtySet::ReachedMoment() {
  const uint64_t done_count = oldest() == nullptr ? added_count_ : oldest()->number;
  while (awaited_.added_count <= done_count) {
    reached_ = std::exchange(awaited_, latest_);
    if (reached_.hlc == latest_.hlc) break;
  }
  return reached_.hlc;
}

bool DirtySet::HasPlaceFor(absl::string_view key) {
  if (bytes_ < bytes_max_ || places_.contains(key)) return true;
  has_overflowed_ = true;
  MarkIncomplete();
  return false;
}

void DirtySet::Merge(Entry entry) {
  // The backlog of an earlier process comes in the order of its keys, not of its times.
  if (!queue_.empty()) queue_.front().since = std::min(queue_.front().since, entry.since);
  if (const auto place = places_.find(entry.key); place != places_.end()) {
    absl::optional<base::Version>& cause = place->second->copy_write;
    if (cause.has_value()) cause = entry.copy_write;
    return;
  }
  entry.number = added_count_++;
  Insert(queue_.end(), std::move(entry));
}

void DirtySet::Insert(Queue::iterator before, Entry entry) {
  bytes_ += kDirtyEntryBytes + entry.key.size();
  const Queue::iterator place = queue_.insert(before, std::move(entry));
  places_.emplace(place->key, place);
}

DirtySet::Entry DirtySet::Extract(Queue::iterator place) {
  bytes_ -= kDirtyEntryBytes + place->key.size();
  places_.erase(place->key);
  Entry entry = std::move(*place);
  queue_.erase(place);
  return entry;
}

bool DirtySet::IsEcho(const base::Version& version) const {
  return std::any_of(own_writes_.begin(), own_writes_.end(), [&version](const auto& batch) {
    return version.actor == batch.first.actor && version.hlc >= batch.first.hlc &&
           version.hlc <= batch.second;
  });
}

}  // namespace slipstream::node
