// HotMemory: what the entries in memory take, beyond empty tables, what they may take, and who has
// to leave if that is more.
#ifndef SLIPSTREAM_STORAGE_MEMORY_HOT_MEMORY_H_
#define SLIPSTREAM_STORAGE_MEMORY_HOT_MEMORY_H_

#include <atomic>
#include <cstdint>
#include <limits>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "base/version.h"
#include "storage/memory/keydir.h"

namespace slipstream::storage {

// Thread-safe but for Evict, which belongs to whoever does the background work.
class HotMemory {
 public:
  uint64_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
  uint64_t budget() const { return budget_.load(std::memory_order_relaxed); }
  uint64_t evicted_count() const { return evicted_count_.load(std::memory_order_relaxed); }
  void SetBudget(uint64_t bytes) { budget_.store(bytes, std::memory_order_relaxed); }

  // Whether so many more entries would leave a fifth of the budget free.
  bool HasRoomFor(uint64_t entry_count) const;
  // Whether writers must wait until some entries have left.
  bool IsFarBeyondBudget() const;

  // Accounts for what became of `shard`, which took `bytes_before`. Its lock is held. Mostly that
  // is nothing, and no writer touches what all of them share.
  void NoteChange(const KeyDir::Shard& shard, uint64_t bytes_before) {
    const uint64_t bytes = shard.table.bytes();
    if (bytes != bytes_before) bytes_.fetch_add(bytes - bytes_before, std::memory_order_relaxed);
  }
  // The KeyDir was cleared.
  void NoteCleared() { bytes_ = 0; }

  // Admits `actors` as KeyDirShard does, and accounts for their memory.
  absl::Status Admit(absl::Span<const base::ActorId> actors, KeyDir::Shard& shard);

  // One sweep: evicts what was not used lately if the entries of `keydir`, which has `stats`, are
  // beyond the budget. Returns whether another may find more.
  bool Evict(const KeyDirStats& stats, KeyDir* keydir);

 private:
  std::atomic<uint64_t> bytes_{0};
  std::atomic<uint64_t> budget_{std::numeric_limits<uint64_t>::max()};
  std::atomic<uint64_t> evicted_count_{0};
  uint8_t next_shard_ = 0;  // Evict's.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_MEMORY_HOT_MEMORY_H_
