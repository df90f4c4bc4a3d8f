#include "node/store/feed.h"

#include <algorithm>
#include <utility>

namespace slipstream::node {

Feed::Id Feed::Subscribe(storage::ListRange range, absl::AnyInvocable<void()> wake) {
  absl::MutexLock lock(&mutex_);
  Queue& queue = queues_[++last_id_] = {.range = std::move(range), .wake = std::move(wake)};
  places_.insert(places_.begin() + CountBegun(queue.range.first),
                 {.id = last_id_, .queue = &queue});
  FindWidest();
  ++size_;
  return last_id_;
}

void Feed::Unsubscribe(Id id) {
  absl::MutexLock lock(&mutex_);
  std::erase_if(places_, [id](const Place& place) { return place.id == id; });
  size_ -= queues_.erase(id);
  FindWidest();
}

absl::optional<Feed::Records> Feed::Take(Id id) {
  absl::MutexLock lock(&mutex_);
  Queue& queue = queues_.at(id);
  queue.bytes = 0;
  if (std::exchange(queue.has_lost, false)) return absl::nullopt;
  return std::exchange(queue.records, {});
}

bool Feed::Watches(absl::string_view key) const {
  if (size() == 0) return false;
  absl::ReaderMutexLock lock(&mutex_);
  const size_t count = CountBegun(key);
  return count > 0 && places_[count - 1].widest->Contains(key);
}

void Feed::Publish(const storage::Record& record, absl::FunctionRef<bool()> is_current) {
  if (!Watches(record.key)) return;
  const auto shared = std::make_shared<const storage::Record>(record);
  absl::MutexLock lock(&mutex_);
  if (is_current()) Deliver(record.key, shared);
}

void Feed::PublishLoss(absl::string_view key) {
  if (!Watches(key)) return;
  absl::MutexLock lock(&mutex_);
  Deliver(key, nullptr);
}

void Feed::Wake() {
  if (!has_unwoken_.load()) return;
  absl::MutexLock lock(&mutex_);
  has_unwoken_ = false;
  for (const Id id : std::exchange(unwoken_, {})) {
    if (const auto queue = queues_.find(id); queue != queues_.end()) queue->second.wake();
  }
}

void Feed::SetView(gossip::MajorityView view) {
  auto shared = std::make_shared<const gossip::MajorityView>(std::move(view));
  absl::MutexLock lock(&mutex_);
  view_.swap(shared);
  if (gossip::IsCutOff(*view_) == gossip::IsCutOff(*shared)) return;
  for (auto& [id, queue] : queues_) queue.wake();
}

std::shared_ptr<const gossip::MajorityView> Feed::view() const {
  absl::ReaderMutexLock lock(&mutex_);
  return view_;
}

size_t Feed::CountBegun(absl::string_view key) const {
  const auto has_begun = [key](const Place& place) { return place.queue->range.first <= key; };
  return std::partition_point(places_.begin(), places_.end(), has_begun) - places_.begin();
}

void Feed::FindWidest() {
  const storage::ListRange* widest = nullptr;
  for (Place& place : places_) {
    const storage::ListRange& range = place.queue->range;
    if (widest == nullptr || !range.end.has_value() ||
        (widest->end.has_value() && range.end > widest->end)) {
      widest = &range;
    }
    place.widest = widest;
  }
}

void Feed::Deliver(absl::string_view key, const std::shared_ptr<const storage::Record>& record) {
  for (size_t count = CountBegun(key); count > 0 && places_[count - 1].widest->Contains(key);
       --count) {
    Queue& queue = *places_[count - 1].queue;
    if (queue.has_lost || !queue.range.Contains(key)) continue;
    if (queue.records.empty()) {
      unwoken_.push_back(places_[count - 1].id);
      has_unwoken_ = true;
    }
    if (record != nullptr) queue.bytes += sizeof(*record) + key.size() + record->value.size();
    queue.has_lost = record == nullptr || (queue.bytes > kQueueBytesMax && !queue.records.empty());
    if (queue.has_lost) {
      queue.records = Records();
    } else {
      queue.records.push_back(record);
    }
  }
}

}  // namespace slipstream::node
