// WriteShares: which connections write most, while a peer cannot keep up. Only those are slowed
// down, so that an import over a thin link delays no login.
#ifndef SLIPSTREAM_NODE_THREADS_WRITE_SHARES_H_
#define SLIPSTREAM_NODE_THREADS_WRITE_SHARES_H_

#include <cstdint>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

namespace slipstream::node {

// Thread-safe.
class WriteShares {
 public:
  // What a connection has written counts half as much after each such time.
  static constexpr absl::Duration kHalfLife = absl::Seconds(2);
  // A connection is light below these bytes, and below this part of those of the heaviest.
  static constexpr uint64_t kLightBytes = 16 << 10;
  static constexpr uint64_t kLightDivisor = 4;

  // Notes that `connection` has written `bytes`, and returns whether it is a heavy one. `steady`
  // never goes back.
  bool Charge(absl::string_view connection, uint64_t bytes, absl::Duration steady)
      ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  absl::Mutex mutex_;
  absl::flat_hash_map<std::string, uint64_t> bytes_ ABSL_GUARDED_BY(mutex_);
  uint64_t heaviest_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t period_ ABSL_GUARDED_BY(mutex_) = 0;  // In half-lives.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_WRITE_SHARES_H_
