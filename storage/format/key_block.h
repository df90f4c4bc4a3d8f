// A block of a key run: some keys in byte order, each without what it shares with the one before.
//
// Layout: docs/internals/key_index.md. Decoding trusts nothing.
#ifndef SLIPSTREAM_STORAGE_FORMAT_KEY_BLOCK_H_
#define SLIPSTREAM_STORAGE_FORMAT_KEY_BLOCK_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/key_state.h"

namespace slipstream::storage {

// A block takes no more keys once it is as long, or has so many, as a list writes all of them out,
inline constexpr size_t kKeyBlockBytes = 8192;
inline constexpr size_t kKeyBlockKeysMax = 512;
// or once its keys are, written out; none has more than one key beyond that.
inline constexpr size_t kKeyBlockRawBytesMax = 1 << 20;

// Returns the shortest string that is above `last` and not above `first`, which is above `last`.
absl::string_view SeparatorOf(absl::string_view last, absl::string_view first);

// Makes one block after the other.
class KeyBlockBuilder {
 public:
  // `key` is above the one before it in the block.
  void Add(absl::string_view key, KeyState state);
  // Whether the block takes no more, if the next one begins with a key of this separator: what
  // memory keeps for a block is a small part of its length.
  bool IsFull(absl::string_view separator) const;
  bool empty() const { return last_key_.empty(); }
  const std::string& last_key() const { return last_key_; }

  // Returns the block's bytes, valid until the next Add; then comes the next one.
  absl::string_view Finish();

 private:
  std::string bytes_;
  std::string last_key_;  // Empty: the next key starts a block.
  KeyState last_bound_{};
  size_t key_count_ = 0;
  size_t raw_bytes_ = 0;
};

// The keys of a block, written out. Can be used for one block after the other.
class KeyBlock {
 public:
  // DATA_LOSS if `bytes` are not those of one block. Then it holds none.
  absl::Status Decode(absl::string_view bytes);

  size_t size() const { return entries_.size(); }
  absl::string_view key(size_t index) const {
    const size_t begin = entries_[index].begin;
    return {keys_.data() + begin, entries_[index].bytes};
  }
  KeyState state(size_t index) const { return entries_[index].state; }
  // Returns how many keys are below `key`.
  size_t CountBelow(absl::string_view key) const;

 private:
  struct Entry {
    uint32_t begin = 0;  // In keys_.
    uint16_t bytes = 0;
    KeyState state = KeyState::kGone;
  };

  std::string keys_;  // As long as was ever needed.
  std::vector<Entry> entries_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_FORMAT_KEY_BLOCK_H_
