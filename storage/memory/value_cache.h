// ValueCache: values of current records, in bounded memory, so that a Get of them needs neither the
// disk nor the KeyDir.
//
// S3-FIFO (Yang, Zhang, Qiu, Yue, Vigfusson: "FIFO queues are all you need for cache eviction",
// SOSP 2023). What is new enters a small queue and leaves it soon unless it is read again: a scan
// passes through without pushing out what is in use, which lives in the main queue. Ghosts, marks
// of what left the small queue or was replaced, let a key enter the main one when it comes back.
//
// What it keeps of a key is current, always: whoever replaces the key's record, or quarantines it,
// calls Forget while he holds the lock of its stripe. A reader that had to go to the disk may come
// back too late, so he takes a lease before he looks for the entry, and a lease is good only until
// the next Forget (after the leases of Nishtala et al.: "Scaling Memcache at Facebook", NSDI 2013).
#ifndef SLIPSTREAM_STORAGE_MEMORY_VALUE_CACHE_H_
#define SLIPSTREAM_STORAGE_MEMORY_VALUE_CACHE_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/version.h"
#include "storage/location.h"

namespace slipstream::storage {

struct ValueCacheStats {
  uint64_t hit_count = 0;
  uint64_t miss_count = 0;  // Gets whose value was read from its record.
  uint64_t bytes = 0;       // All memory, the allocator's overhead included.
};

// Thread-safe: one lock for each of the parts, which share the bytes and the key_ids evenly.
class ValueCache {
 public:
  static constexpr size_t kPartCount = 32;
  // What takes more than this share of its part is not kept.
  static constexpr uint64_t kItemsPerPartMin = 2;
  // What takes more than this share pushes nothing out until it is read a second time.
  static constexpr uint64_t kLargeItemsPerPart = 16;

  // What a Get says of a value beside its bytes, and where its record is, or was before compaction
  // copied it: as durable as the copy at least.
  struct Origin {
    base::Version version;
    uint64_t expires_at_ms = 0;
    Location location;
  };
  struct Found {
    Origin origin;
    std::string value;
  };
  // See LeaseFor.
  struct Lease {
    uint32_t change_count = 0;
  };

  // Takes at most `bytes_max` bytes beyond the object itself; 0 keeps nothing.
  explicit ValueCache(uint64_t bytes_max);
  ~ValueCache();
  ValueCache(const ValueCache&) = delete;
  ValueCache& operator=(const ValueCache&) = delete;

  bool is_on() const { return part_bytes_max_ != 0; }

  // Returns a copy of what is kept of `key`, whose id is `key_id`.
  absl::optional<Found> Find(const base::KeyId& key_id, absl::string_view key);

  // Makes the processor fetch what Forget and InsertWritten of `key_id` read first.
  void Prefetch(const base::KeyId& key_id);

  // To be taken before the look for the entry whose value will be inserted.
  Lease LeaseFor(const base::KeyId& key_id);

  // Keeps the `value` of `key`, which was read from the record at `origin` and passed its checks,
  // unless its key was forgotten since `lease` was taken.
  void Insert(const base::KeyId& key_id, Lease lease, absl::string_view key, const Origin& origin,
              absl::string_view value);

  // The same for a value that was just written, which nobody has asked for: only if the one that it
  // replaces was in use, or as long as nothing has ever had to leave its part to make room. Then a
  // store smaller than the cache is never read from disk, and one that is not costs its writers
  // nothing. The caller still holds the lock under which the record became current, and he called
  // Forget.
  void InsertWritten(const base::KeyId& key_id, absl::string_view key, const Origin& origin,
                     absl::string_view value);

  // Keeps nothing of `key_id` any more, nor what a reader is about to insert. To be called under
  // the lock under which its entry changes.
  void Forget(const base::KeyId& key_id);

  ValueCacheStats stats() const;

 private:
  struct Item;
  // Linked from the oldest to the newest.
  struct Queue {
    Item* oldest = nullptr;
    Item* newest = nullptr;
    uint64_t bytes = 0;

    void Push(Item* item);
    void Remove(Item* item);
  };
  // What is known of the key_ids that share it, in a quarter of a processor's cache line.
  struct Slot {
    Item* first = nullptr;      // Of a chain.
    uint32_t ghost = 0;         // A later one takes an earlier one's place.
    uint32_t change_count = 0;  // Calls of Forget.
  };
  struct alignas(64) Part {
    mutable absl::Mutex mutex;
    Queue small ABSL_GUARDED_BY(mutex);
    Queue main ABSL_GUARDED_BY(mutex);
    // Empty until something is inserted; then there are two for each item, up to slot_count_max_,
    // so that those of a small store stay in the processor's caches. Linear hashing (Litwin, 1980)
    // adds them one by one, in memory reserved at once: no Insert is slow.
    std::vector<Slot> slots ABSL_GUARDED_BY(mutex);
    // As in `slots`, for Prefetch, which takes no lock.
    std::atomic<const Slot*> first_slot = nullptr;
    std::atomic<size_t> slot_count = 0;
    size_t item_count ABSL_GUARDED_BY(mutex) = 0;
    uint32_t early_change_count ABSL_GUARDED_BY(mutex) = 0;  // Calls of Forget without slots.
    // Something had to leave. Read without the lock.
    std::atomic<bool> was_full = false;
    uint64_t hit_count ABSL_GUARDED_BY(mutex) = 0;
    uint64_t miss_count ABSL_GUARDED_BY(mutex) = 0;
  };

  Part& PartOf(const base::KeyId& key_id) { return parts_[key_id.shard() % kPartCount]; }
  Slot& SlotOf(Part& part, uint64_t tail) ABSL_EXCLUSIVE_LOCKS_REQUIRED(part.mutex);
  void AddSlot(Part& part) ABSL_EXCLUSIVE_LOCKS_REQUIRED(part.mutex);
  Item* FindItem(Part& part, uint64_t tail) ABSL_EXCLUSIVE_LOCKS_REQUIRED(part.mutex);
  uint32_t ChangeCountOf(Part& part, uint64_t tail) ABSL_EXCLUSIVE_LOCKS_REQUIRED(part.mutex);
  Item* MakeItem(const base::KeyId& key_id, absl::string_view key, const Origin& origin,
                 absl::string_view value) const;
  uint64_t BytesOf(const Part& part) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(part.mutex);
  void Add(Part& part, Item* item) ABSL_EXCLUSIVE_LOCKS_REQUIRED(part.mutex);
  void EvictOne(Part& part) ABSL_EXCLUSIVE_LOCKS_REQUIRED(part.mutex);
  void EvictFromSmall(Part& part) ABSL_EXCLUSIVE_LOCKS_REQUIRED(part.mutex);
  void EvictFromMain(Part& part) ABSL_EXCLUSIVE_LOCKS_REQUIRED(part.mutex);
  void Drop(Part& part, Item* item) ABSL_EXCLUSIVE_LOCKS_REQUIRED(part.mutex);

  const uint64_t part_bytes_max_;
  const size_t slot_count_max_;  // Of each part.
  std::array<Part, kPartCount> parts_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_MEMORY_VALUE_CACHE_H_
