// KeyChunk: new keys in the order in which they came. They are sorted when somebody wants them
// sorted: that costs a writer a copy of the key, and no more.
#ifndef SLIPSTREAM_STORAGE_KEY_INDEX_KEY_CHUNK_H_
#define SLIPSTREAM_STORAGE_KEY_INDEX_KEY_CHUNK_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/strings/string_view.h"
#include "storage/key_index/key_cursor.h"
#include "storage/key_list.h"
#include "storage/key_state.h"

namespace slipstream::storage {

// One thread at a time may add. What was added never changes: who learned `bytes()` from that
// thread may read so much of it at any time.
class KeyChunk {
 public:
  // Returns what a key takes in a chunk.
  static size_t BytesOf(absl::string_view key, KeyState state) {
    return sizeof(uint16_t) + key.size() + (IsBound(state) ? sizeof(state) : 0);
  }

  // Has room for `capacity` bytes.
  explicit KeyChunk(size_t capacity);

  // Returns false if there is no room.
  bool Add(absl::string_view key, KeyState state);
  // Adds all keys of `other`, for which there must be room.
  void Append(const KeyChunk& other);

  size_t bytes() const { return bytes_; }
  size_t memory_bytes() const { return sizeof(*this) + capacity_; }

  struct Item {
    absl::string_view key;
    KeyState state = KeyState::kGone;
  };
  // Returns what stands at `offset`; the next one stands behind it.
  Item ItemAt(uint32_t offset) const;
  static uint32_t OffsetBehind(uint32_t offset, const Item& item);

 private:
  const size_t capacity_;
  const std::unique_ptr<char[]> buffer_;
  size_t bytes_ = 0;
};

// The offsets of a chunk's keys in rising order; of a key that came more than once, the last.
using SortedOffsets = std::vector<uint32_t>;

// Returns those of the first `bytes` bytes of `chunk` that are in `range`.
SortedOffsets SortKeys(const KeyChunk& chunk, size_t bytes, const ListRange& range);

// Returns a chunk with the keys at `offsets` alone, in this order, and makes these say where they
// are in it: who walks it then goes through memory from its beginning to its end.
std::shared_ptr<const KeyChunk> CopySorted(const KeyChunk& chunk, SortedOffsets& offsets);

// Returns a cursor over those of `offsets` that are in `range`.
std::unique_ptr<KeyCursor> NewChunkCursor(std::shared_ptr<const KeyChunk> chunk,
                                          std::shared_ptr<const SortedOffsets> offsets,
                                          const ListRange& range, KeyOrder order);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_KEY_INDEX_KEY_CHUNK_H_
