#include "storage/memory/value_cache.h"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <cstring>
#include <new>

#include "base/check.h"
#include "storage/ceilings.h"
#include "storage/memory/heap_bytes.h"

namespace slipstream::storage {

// Followed by the key and the value.
struct ValueCache::Item {
  Item* chain_next;
  Item* newer;  // In its queue.
  Item* older;
  uint64_t tail;  // Of its key_id.
  Origin origin;
  uint32_t value_bytes;
  uint16_t key_bytes;
  uint8_t use_count;  // Reads since it entered its queue, up to kUseCountMax.
  bool is_in_main;

  char* key() { return reinterpret_cast<char*>(this + 1); }
  char* value() { return key() + key_bytes; }
  uint64_t bytes() const { return HeapBytes(sizeof(Item) + key_bytes + value_bytes); }
};

namespace {

size_t SlotIndexOf(uint64_t tail, size_t slot_count) {
  const size_t mask = std::bit_ceil(slot_count) - 1;
  const size_t index = tail & mask;
  return index < slot_count ? index : index & (mask >> 1);
}

constexpr uint8_t kUseCountMax = 3;
// An item that was read as often in the small queue goes on to the main one.
constexpr uint8_t kUseCountToStay = 2;
// The small queue's share of a part.
constexpr uint64_t kSmallQueueDivisor = 10;
// No more than one slot for so many bytes: together a sixteenth of the part.
constexpr uint64_t kBytesPerSlot = 256;
constexpr size_t kSlotsPerItem = 2;

// Of a ghost: 0 is none, and one that a change of its key left tells that it was in use.
constexpr uint32_t kGhostBit = 1;
constexpr uint32_t kReplacedBit = 2;

// Of ids in one part, whose first byte says so, the last bytes differ like any.
uint64_t TailOf(const base::KeyId& key_id) {
  uint64_t tail;
  std::memcpy(&tail, key_id.bytes.end() - sizeof(tail), sizeof(tail));
  return tail;
}

// Made of other bits than the slot's index.
uint32_t GhostOf(uint64_t tail) {
  return (static_cast<uint32_t>(tail >> 32) & ~kReplacedBit) | kGhostBit;
}

}  // namespace

void ValueCache::Queue::Push(Item* item) {
  item->newer = nullptr;
  item->older = newest;
  (newest == nullptr ? oldest : newest->newer) = item;
  newest = item;
  bytes += item->bytes();
}

void ValueCache::Queue::Remove(Item* item) {
  (item->older == nullptr ? oldest : item->older->newer) = item->newer;
  (item->newer == nullptr ? newest : item->newer->older) = item->older;
  bytes -= item->bytes();
}

ValueCache::ValueCache(uint64_t bytes_max)
    : part_bytes_max_(bytes_max / kPartCount),
      slot_count_max_(std::max<uint64_t>(1, part_bytes_max_ / kBytesPerSlot)) {
  static_assert(sizeof(Item) == 72);
  static_assert(sizeof(Slot) == 16);
  static_assert(kKeyBytesCeiling <= UINT16_MAX);
}

ValueCache::~ValueCache() {
  for (Part& part : parts_) {
    absl::MutexLock lock(&part.mutex);
    for (Queue* const queue : {&part.small, &part.main}) {
      while (Item* const item = queue->oldest) {
        queue->Remove(item);
        std::free(item);
      }
    }
  }
}

ValueCache::Slot& ValueCache::SlotOf(Part& part, uint64_t tail) {
  return part.slots[SlotIndexOf(tail, part.slots.size())];
}

// Takes from an earlier slot the items that are the new one's, and copies its count of changes, so
// that leases taken before stay good.
void ValueCache::AddSlot(Part& part) {
  const size_t index = part.slots.size();
  Slot& from = part.slots[index - std::bit_floor(index)];
  Slot& to = part.slots.emplace_back(from);
  part.slot_count.store(part.slots.size(), std::memory_order_release);
  to.first = nullptr;
  for (Item** link = &from.first; *link != nullptr;) {
    Item* const item = *link;
    if (&SlotOf(part, item->tail) == &to) {
      *link = item->chain_next;
      item->chain_next = to.first;
      to.first = item;
    } else {
      link = &item->chain_next;
    }
  }
}

ValueCache::Item* ValueCache::FindItem(Part& part, uint64_t tail) {
  if (part.slots.empty()) return nullptr;
  Item* item = SlotOf(part, tail).first;
  while (item != nullptr && item->tail != tail) item = item->chain_next;
  return item;
}

absl::optional<ValueCache::Found> ValueCache::Find(const base::KeyId& key_id,
                                                   absl::string_view key) {
  if (!is_on()) return absl::nullopt;
  Part& part = PartOf(key_id);
  absl::MutexLock lock(&part.mutex);
  Item* const item = FindItem(part, TailOf(key_id));
  if (item == nullptr || absl::string_view(item->key(), item->key_bytes) != key) {
    return absl::nullopt;
  }
  ++part.hit_count;
  if (item->use_count < kUseCountMax) ++item->use_count;
  return Found{.origin = item->origin, .value = std::string(item->value(), item->value_bytes)};
}

uint32_t ValueCache::ChangeCountOf(Part& part, uint64_t tail) {
  return part.early_change_count + (part.slots.empty() ? 0 : SlotOf(part, tail).change_count);
}

void ValueCache::Prefetch(const base::KeyId& key_id) {
  const Part& part = PartOf(key_id);
  if (const size_t count = part.slot_count.load(std::memory_order_acquire); count != 0)
    __builtin_prefetch(part.first_slot.load() + SlotIndexOf(TailOf(key_id), count), /*rw=*/1);
}

ValueCache::Lease ValueCache::LeaseFor(const base::KeyId& key_id) {
  if (!is_on()) return {};
  Part& part = PartOf(key_id);
  absl::MutexLock lock(&part.mutex);
  return {.change_count = ChangeCountOf(part, TailOf(key_id))};
}

// Returns what is kept of a key, not linked yet; null if it is too large.
ValueCache::Item* ValueCache::MakeItem(const base::KeyId& key_id, absl::string_view key,
                                       const Origin& origin, absl::string_view value) const {
  const size_t bytes = sizeof(Item) + key.size() + value.size();
  if (HeapBytes(bytes) > part_bytes_max_ / kItemsPerPartMin) return nullptr;
  void* const memory = std::malloc(bytes);
  SLIP_CHECK(memory != nullptr);
  Item* const item = new (memory) Item{.chain_next = nullptr,
                                       .newer = nullptr,
                                       .older = nullptr,
                                       .tail = TailOf(key_id),
                                       .origin = origin,
                                       .value_bytes = static_cast<uint32_t>(value.size()),
                                       .key_bytes = static_cast<uint16_t>(key.size()),
                                       .use_count = 0,
                                       .is_in_main = false};
  std::copy(key.begin(), key.end(), item->key());
  std::copy(value.begin(), value.end(), item->value());
  return item;
}

void ValueCache::Insert(const base::KeyId& key_id, Lease lease, absl::string_view key,
                        const Origin& origin, absl::string_view value) {
  if (!is_on()) return;
  Item* const item = MakeItem(key_id, key, origin, value);
  Part& part = PartOf(key_id);
  absl::MutexLock lock(&part.mutex);
  ++part.miss_count;
  if (item != nullptr && ChangeCountOf(part, item->tail) == lease.change_count) {
    Add(part, item);
  } else {
    std::free(item);
  }
}

void ValueCache::InsertWritten(const base::KeyId& key_id, absl::string_view key,
                               const Origin& origin, absl::string_view value) {
  Part& part = PartOf(key_id);
  if (part.was_full.load(std::memory_order_relaxed)) {
    const uint64_t tail = TailOf(key_id);
    absl::MutexLock lock(&part.mutex);
    if (SlotOf(part, tail).ghost != (GhostOf(tail) | kReplacedBit)) return;
  }
  Item* const item = MakeItem(key_id, key, origin, value);
  if (item == nullptr) return;
  absl::MutexLock lock(&part.mutex);
  Add(part, item);
}

// Links `item`, or frees it if its key is kept already: by another reader, meanwhile.
void ValueCache::Add(Part& part, Item* item) {
  if (part.slots.empty()) {
    part.slots.reserve(slot_count_max_);
    part.first_slot = &part.slots.emplace_back();
  }
  if (FindItem(part, item->tail) != nullptr) {
    std::free(item);
    return;
  }
  if (uint32_t& ghost = SlotOf(part, item->tail).ghost;
      item->bytes() > part_bytes_max_ / kLargeItemsPerPart &&
      BytesOf(part) + item->bytes() > part_bytes_max_ &&
      (ghost & ~kReplacedBit) != GhostOf(item->tail)) {
    ghost = GhostOf(item->tail);
    part.was_full.store(true, std::memory_order_relaxed);
    std::free(item);
    return;
  }
  while (BytesOf(part) + item->bytes() > part_bytes_max_) {
    part.was_full.store(true, std::memory_order_relaxed);
    EvictOne(part);
  }
  ++part.item_count;
  while (part.slots.size() < std::min(slot_count_max_, kSlotsPerItem * part.item_count)) {
    AddSlot(part);
  }
  Slot& slot = SlotOf(part, item->tail);
  item->is_in_main = (slot.ghost & ~kReplacedBit) == GhostOf(item->tail);
  if (item->is_in_main) slot.ghost = 0;
  (item->is_in_main ? part.main : part.small).Push(item);
  item->chain_next = slot.first;
  slot.first = item;
}

void ValueCache::Forget(const base::KeyId& key_id) {
  if (!is_on()) return;
  Part& part = PartOf(key_id);
  const uint64_t tail = TailOf(key_id);
  absl::MutexLock lock(&part.mutex);
  if (part.slots.empty()) {
    ++part.early_change_count;
    return;
  }
  Slot& slot = SlotOf(part, tail);
  ++slot.change_count;
  Item* const item = FindItem(part, tail);
  if (item == nullptr) return;
  if (item->is_in_main || item->use_count > 0) slot.ghost = GhostOf(tail) | kReplacedBit;
  (item->is_in_main ? part.main : part.small).Remove(item);
  Drop(part, item);
}

uint64_t ValueCache::BytesOf(const Part& part) const {
  // Those to come, too: their memory is reserved, and may be in use since an earlier owner had it.
  const uint64_t slots = part.slots.empty() ? 0 : slot_count_max_ * sizeof(Slot) + 32;
  return part.small.bytes + part.main.bytes + slots;
}

void ValueCache::EvictOne(Part& part) {
  const bool small_is_full = part.small.bytes > part_bytes_max_ / kSmallQueueDivisor;
  if (part.small.oldest != nullptr && (small_is_full || part.main.oldest == nullptr)) {
    EvictFromSmall(part);
  } else {
    SLIP_CHECK(part.main.oldest != nullptr);
    EvictFromMain(part);
  }
}

// Frees the oldest, or moves it on if it was read again; then nothing is freed yet.
void ValueCache::EvictFromSmall(Part& part) {
  Item* const item = part.small.oldest;
  part.small.Remove(item);
  if (item->use_count >= kUseCountToStay) {
    item->use_count = 0;
    item->is_in_main = true;
    part.main.Push(item);
    return;
  }
  SlotOf(part, item->tail).ghost = GhostOf(item->tail);
  Drop(part, item);
}

// Frees the oldest that was not read since it was last here. Ends: each turn takes one use away.
void ValueCache::EvictFromMain(Part& part) {
  Item* item = part.main.oldest;
  part.main.Remove(item);
  while (item->use_count > 0) {
    --item->use_count;
    part.main.Push(item);
    item = part.main.oldest;
    part.main.Remove(item);
  }
  Drop(part, item);
}

// Frees an item that is in no queue any more.
void ValueCache::Drop(Part& part, Item* item) {
  Item** link = &SlotOf(part, item->tail).first;
  while (*link != item) link = &(*link)->chain_next;
  *link = item->chain_next;
  --part.item_count;
  std::free(item);
}

ValueCacheStats ValueCache::stats() const {
  ValueCacheStats stats;
  for (const Part& part : parts_) {
    absl::MutexLock lock(&part.mutex);
    stats.hit_count += part.hit_count;
    stats.miss_count += part.miss_count;
    stats.bytes += BytesOf(part);
  }
  return stats;
}

}  // namespace slipstream::storage
