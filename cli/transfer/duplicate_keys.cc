#include "cli/transfer/duplicate_keys.h"

#include <cstdint>

#include "absl/hash/hash.h"

namespace slipstream::cli {

uint64_t DuplicateKeys::Add(const Pair& pair, uint64_t place) {
  const uint64_t key_hash = absl::HashOf(pair.key);
  const uint64_t value_hash = absl::HashOf(pair.value, pair.expires_at_ms, pair.is_delete) >> 40;
  const auto seen = seen_.find(key_hash);
  if (seen != seen_.end()) return seen->second.value_hash == value_hash ? 0 : seen->second.place;
  if (seen_.size() < keys_max_) {
    seen_.emplace(key_hash, Seen{.place = place, .value_hash = value_hash});
  }
  return 0;
}

}  // namespace slipstream::cli
