#include "node/store/change_index.h"

#include <algorithm>
#include <utility>

#include "base/coding.h"
#include "base/status_macros.h"

namespace slipstream::node {
namespace {

// Of one page, at the least effort.
constexpr size_t kVisitedMax = 1 << 16;
constexpr uint64_t kReadsMax = 16;
// After years of writes in one life. It never ends, which is slow but right.
constexpr Stamp kLastStamp = ~Stamp{0};

size_t BucketOf(const base::KeyId& key_id) { return key_id.bytes[0] << 8 | key_id.bytes[1]; }

base::KeyRange RangeOfBucket(size_t bucket) {
  return base::RangeOf({.bits = {{static_cast<uint8_t>(bucket >> 8), static_cast<uint8_t>(bucket)}},
                        .bit_count = 16});
}

}  // namespace

double ShareBefore(const base::KeyId& key_id) {
  return static_cast<double>(base::LoadBig64(key_id.bytes.data())) * 0x1p-64;
}

void ChangeIndex::Note(const base::KeyId& key_id) {
  const Stamp stamp = stamp_.load();
  buckets_[BucketOf(key_id)].store(stamp, std::memory_order_release);
  std::atomic<Stamp>& shard = shards_[key_id.shard()];
  // Shards share cache lines, which a store would take from the other cores.
  if (shard.load(std::memory_order_relaxed) != stamp) shard.store(stamp, std::memory_order_release);
}

Stamp ChangeIndex::BeginStamp() {
  Stamp stamp = stamp_.load();
  while (stamp != kLastStamp) {
    if (stamp_.compare_exchange_weak(stamp, stamp + 1)) return stamp + 1;
  }
  return kLastStamp;
}

void ChangeIndex::TakeSample(absl::FunctionRef<gossip::Token()> held) {
  absl::MutexLock sampling(&sampling_mutex_);
  const Stamp next = BeginStamp();
  if (next == kLastStamp) return;
  Sample sample{.stamp = next - 1, .held = held()};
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

Stamp ChangeIndex::FirstUnknown(const gossip::Token& known) const {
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

bool ChangeIndex::IsAskedFor(const ChangeQuery& query, const storage::Entry& entry) const {
  if (query.known.Covers(entry.version)) return false;
  if (!query.descent.has_value() || entry.tombstone) return true;
  // The descent may have seen a tombstone in its place. Each of the two tests rules that out by
  // itself: the first where marks are fresh, the second where there are none.
  return !query.descent->noted.Covers(entry.version) &&
         buckets_[BucketOf(entry.key_id)].load() >= query.descent->stamp;
}

absl::StatusOr<ChangePage> ChangeIndex::List(storage::Engine& engine,
                                             const ChangeQuery& query) const {
  const Stamp first = FirstUnknown(query.known);
  const uint64_t effort = std::clamp<uint32_t>(query.effort, 1, kEffortMax);
  const uint64_t reads_before = engine.run_read_count();
  ChangePage page{.next = query.from};
  size_t visited_count = 0;
  const auto has_room = [&] {
    return page.entries.size() < query.entries_max && visited_count < effort * kVisitedMax;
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
      if (IsAskedFor(query, entry)) page.entries.push_back({entry.key_id, entry.version});
      return true;
    }));
  } while (page.next.has_value() && has_room() &&
           engine.run_read_count() - reads_before < effort * kReadsMax);
  return page;
}

}  // namespace slipstream::node
