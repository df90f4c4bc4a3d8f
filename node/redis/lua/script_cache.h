// ScriptCache: the sources of scripts by their SHA-1. Clients send one again when it is gone.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_SCRIPT_CACHE_H_
#define SLIPSTREAM_NODE_REDIS_LUA_SCRIPT_CACHE_H_

#include <cstddef>
#include <deque>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"

namespace slipstream::node::redis {

// Returns 40 lower-case hexadecimal digits.
std::string Sha1Hex(absl::string_view bytes);

// Forgets the oldest scripts when it is full. Thread-safe.
class ScriptCache {
 public:
  explicit ScriptCache(size_t bytes_max = 16 << 20) : bytes_max_(bytes_max) {}

  // Returns the script's name.
  std::string Add(absl::string_view source) ABSL_LOCKS_EXCLUDED(mutex_);
  absl::optional<std::string> Find(absl::string_view name) const ABSL_LOCKS_EXCLUDED(mutex_);
  void Clear() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  const size_t bytes_max_;
  mutable absl::Mutex mutex_;
  absl::flat_hash_map<std::string, std::string> sources_ ABSL_GUARDED_BY(mutex_);
  std::deque<std::string> names_ ABSL_GUARDED_BY(mutex_);  // The oldest first.
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_SCRIPT_CACHE_H_
