#include "node/store/change_index.h"

#include <algorithm>
#include <utility>

#include "base/coding.h"
#include "base/status_macros.h"

namespace slipstream::node {
namespace {

// Of one page, at the least effort.
constexpr size_t kVisitedMax = 1 << 16;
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

void ChangeIndex::NoteArriving(absl::Span<const storage::Record> records) {
  absl::MutexLock lock(&mutex_);
  const Stamp stamp = stamp_.load();
  for (const storage::Record& record : records) arrivals_[record.version.actor] = stamp;
}

Stamp ChangeIndex::BeginStamp() {
  Stamp stamp = stamp_.load();
  while (stamp != kLastStamp) {
    if (stamp_.compare_exchange_weak(stamp, stamp + 1)) return stamp + 1;
  }
  return kLastStamp;
}

void ChangeIndex::TakeCensus(absl::FunctionRef<gossip::Token()> held) {
  absl::MutexLock one_at_a_time(&census_mutex_);
  const Stamp next = BeginStamp();
  if (next == kLastStamp) return;
  Census census{.stamp = next - 1, .held = held()};
  absl::MutexLock lock(&mutex_);
  if (!censuses_.empty() && censuses_.back().held == census.held) censuses_.pop_back();
  censuses_.push_back(std::move(census));
  if (censuses_.size() <= kCensusesMax) return;
  // The one goes that leaves the least gap for its age.
  size_t least = 0;
  double least_gap = 0;
  for (size_t index = 1; index + 1 < censuses_.size(); ++index) {
    const double age = censuses_.back().stamp - censuses_[index].stamp;
    const double gap = (censuses_[index + 1].stamp - censuses_[index - 1].stamp) / age;
    if (least != 0 && gap >= least_gap) continue;
    least = index;
    least_gap = gap;
  }
  censuses_.erase(censuses_.begin() + least);
}

Stamp ChangeIndex::FirstUnknown(const gossip::Token& known) const {
  absl::MutexLock lock(&mutex_);
  for (auto census = censuses_.rbegin(); census != censuses_.rend(); ++census) {
    if (known.Covers(census->held)) return census->stamp + 1;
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

bool ChangeIndex::IsAskedFor(const ChangeQuery& query, base::ActorId own,
                             const storage::Entry& entry) const {
  if (query.known.Covers(entry.version)) return false;
  if (!query.descent.has_value() || entry.tombstone) return true;
  // The descent may have seen a tombstone in its place, unless the entry is older than that. Marks
  // show its age where they are fresh. Where there are none, its bucket or its actor has been
  // quiet.
  const auto& [stamp, noted] = *query.descent;
  if (noted.Covers(entry.version) || buckets_[BucketOf(entry.key_id)].load() < stamp) return false;
  if (entry.version.actor == own) return true;
  absl::MutexLock lock(&mutex_);
  const auto arrival = arrivals_.find(entry.version.actor);
  return arrival != arrivals_.end() && arrival->second >= stamp;
}

absl::StatusOr<ChangePage> ChangeIndex::List(storage::Engine& engine, const ChangeQuery& query,
                                             size_t visited_max) const {
  const Stamp first = FirstUnknown(query.known);
  const base::ActorId own = engine.actor();
  const uint64_t effort = std::clamp<uint32_t>(query.effort, 1, kEffortMax);
  const uint64_t reads_before = engine.run_read_count();
  ChangePage page{.next = query.from};
  size_t visited_count = 0;
  const auto has_room = [&] {
    return page.entries.size() < query.entries_max &&
           visited_count < std::min<size_t>(visited_max, effort * kVisitedMax);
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
      if (IsAskedFor(query, own, entry)) page.entries.push_back({entry.key_id, entry.version});
      return true;
    }));
  } while (page.next.has_value() && has_room() &&
           engine.run_read_count() - reads_before < effort * kReadsPerEffort);
  return page;
}

}  // namespace slipstream::node
