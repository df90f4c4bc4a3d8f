#include "storage/memory/hot_memory.h"

#include <cstddef>

namespace slipstream::storage {
namespace {

// Buckets that a sweep takes of each shard, and shards.
constexpr size_t kBucketsPerSweep = 64;
constexpr int kShardsPerSweep = 32;
// Beyond the budget by this part of it and so many bytes, writers help before they go on.
constexpr uint64_t kHardDivisor = 20;
constexpr uint64_t kHardBytes = 16 << 10;
// What an entry takes in memory, about.
constexpr uint64_t kBytesPerEntry = 82;

}  // namespace

bool HotMemory::HasRoomFor(uint64_t entry_count) const {
  return bytes() + entry_count * kBytesPerEntry <= budget() / 5 * 4;
}

bool HotMemory::IsFarBeyondBudget() const {
  const uint64_t budget = this->budget();
  if (budget == std::numeric_limits<uint64_t>::max()) return false;
  return bytes() > budget + budget / kHardDivisor + kHardBytes;
}

absl::Status HotMemory::Admit(absl::Span<const base::ActorId> actors, KeyDir::Shard& shard) {
  const uint64_t bytes_before = shard.table.bytes();
  const absl::Status status = shard.table.Admit(actors);
  NoteChange(shard, bytes_before);
  return status;
}

bool HotMemory::Evict(const KeyDirStats& stats, KeyDir* keydir) {
  const uint64_t budget = this->budget();
  const uint64_t entry_count = stats.live_count + stats.tombstone_count;
  if (bytes() <= budget || entry_count <= stats.dirty_count) return false;
  for (int i = 0; i < kShardsPerSweep && bytes() > budget; ++i) {
    const uint8_t index = next_shard_++;
    KeyDir::Exclusive locked(keydir, StripeOf(index));
    KeyDir::Shard& shard = locked.shard(index);
    const uint64_t bytes_before = shard.table.bytes();
    const size_t evicted_count = shard.table.Evict(kBucketsPerSweep);
    if (evicted_count == 0) continue;
    shard.complete = false;
    evicted_count_.fetch_add(evicted_count, std::memory_order_relaxed);
    NoteChange(shard, bytes_before);
  }
  return bytes() > budget;
}

}  // namespace slipstream::storage
