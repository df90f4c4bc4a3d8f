#include "node/store/change_index.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

// Of one page.
constexpr size_t kVisitedMax = 1 << 16;
constexpr uint64_t kReadsMax = 16;

size_t BucketOf(const base::KeyId& key_id) { return key_id.bytes[0] << 8 | key_id.bytes[1]; }

base::KeyRange RangeOfBucket(size_t bucket) {
  return base::RangeOf({.bits = {{static_cast<uint8_t>(bucket >> 8), static_cast<uint8_t>(bucket)}},
                        .bit_count = 16});
}

}  // namespace

void ChangeIndex::Note(const base::KeyId& key_id) {
  const Stamp stamp = stamp_.load();
  buckets_[BucketOf(key_id)].store(stamp, std::memory_order_release);
  std::atomic<Stamp>& shard = shards_[key_id.shard()];
  // Shards share cache lines, which a store would take from the other cores.
  if (shard.load(std::memory_order_relaxed) != stamp) shard.store(stamp, std::memory_order_release);
}

void ChangeIndex::TakeSample(absl::FunctionRef<gossip::Token()> held) {
  absl::MutexLock sampling(&sampling_mutex_);
  // After years of writes in one life. The last stamp never ends, which is slow but right.
  if (stamp_.load() == ~Stamp{0}) return;
  Sample sample{.stamp = stamp_.fetch_add(1), .held = held()};
  absl::MutexLock lock(&mutex_);
  if (!samples_.empty() && samples_.back().held == sample.held) samples_.pop_back();
  samples_.push_back(std::move(sample));
  if (samples_.size() <= kSamplesMax) return;
  // The one goes that leaves the least gap for its age.
  size_t least = 0;
  double least_gap = 0;
  for (size_t index = 1; index + 1 < samples_.size(); ++index) {
    const double age = samples_.back().stamp - samples_[index].stamp;
    const double gap = (samples_[index + 1].stamp - samples_[index - 1].stamp) / age;
    if (least != 0 && gap >= least_gap) continue;
    least = index;
    least_gap = gap;
  }
  samples_.erase(samples_.begin() + least);
}

ChangeIndex::Stamp ChangeIndex::FirstUnknown(const gossip::Token& known) const {
  absl::MutexLock lock(&mutex_);
  for (auto sample = samples_.rbegin(); sample != samples_.rend(); ++sample) {
    if (known.Covers(sample->held)) return sample->stamp + 1;
  }
  return 0;
}

absl::optional<base::KeyRange> ChangeIndex::NextChanged(const base::KeyId& from,
                                                        Stamp first) const {
  if (first == 0)
    return base::KeyRange{.first = from, .last = base::RangeOf(base::MakePrefix(from, 8)).last};
  size_t begin = BucketOf(from);
  while (begin < kBucketCount && buckets_[begin].load() < first) {
    const size_t shard = begin / kBucketsPerShard;
    begin = shards_[shard].load() < first ? (shard + 1) * kBucketsPerShard : begin + 1;
  }
  if (begin == kBucketCount) return absl::nullopt;
  size_t end = begin + 1;
  while (end % kBucketsPerShard != 0 && buckets_[end].load() >= first) ++end;
  return base::KeyRange{.first = std::max(from, RangeOfBucket(begin).first),
                        .last = RangeOfBucket(end - 1).last};
}

absl::StatusOr<ChangePage> ChangeIndex::List(storage::Engine& engine, const gossip::Token& known,
                                             const base::KeyId& from, size_t count_max) const {
  const Stamp first = FirstUnknown(known);
  const uint64_t reads_before = engine.run_read_count();
  ChangePage page{.next = from};
  size_t visited_count = 0;
  const auto has_room = [&] {
    return page.entries.size() < count_max && visited_count < kVisitedMax;
  };
  do {
    const absl::optional<base::KeyRange> range = NextChanged(*page.next, first);
    page.next = range.has_value() ? base::Successor(range->last) : absl::nullopt;
    if (!range.has_value()) break;
    SLIP_RETURN_IF_ERROR(engine.VisitEntries(*range, [&](const storage::Entry& entry) {
      if (!has_room()) {
        page.next = entry.key_id;
        return false;
      }
      ++visited_count;
      if (!known.Covers(entry.version)) page.entries.push_back({entry.key_id, entry.version});
      return true;
    }));
  } while (page.next.has_value() && has_room() &&
           engine.run_read_count() - reads_before < kReadsMax);
  return page;
}

}  // namespace slipstream::node
