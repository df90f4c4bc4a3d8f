// DuplicateKeys: finds keys that a file gives two values, with memory that is bounded.
#ifndef SLIPSTREAM_CLI_TRANSFER_DUPLICATE_KEYS_H_
#define SLIPSTREAM_CLI_TRANSFER_DUPLICATE_KEYS_H_

#include <cstddef>
#include <cstdint>

#include "absl/container/flat_hash_map.h"
#include "cli/transfer/pair.h"

namespace slipstream::cli {

// Keys remembered, in some 70 MB. A key beyond them is found only if it repeats one of them.
inline constexpr size_t kKeysRememberedMax = 3'500'000;

// Knows keys and values by 64 and 24 bits of their hashes: of all keys that it can remember, two
// share theirs in one file of three million. Not thread-safe.
class DuplicateKeys {
 public:
  explicit DuplicateKeys(size_t keys_max = kKeysRememberedMax) : keys_max_(keys_max) {}

  // Returns the first place at which the key stood, if it had another value or expiry there; else
  // 0.
  uint64_t Add(const Pair& pair, uint64_t place);

 private:
  struct Seen {
    uint64_t place : 40;
    uint64_t value_hash : 24;
  };

  size_t keys_max_;
  absl::flat_hash_map<uint64_t, Seen> seen_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_DUPLICATE_KEYS_H_
