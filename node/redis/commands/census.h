// Census: how many keys each database has, for INFO. Counting takes a walk through the keys, so
// each INFO does a bounded part of it, and tells the last count that is complete.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_CENSUS_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_CENSUS_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/redis/format/key_rules.h"
#include "node/service/service.h"

namespace slipstream::node::redis {

// Thread-safe.
class Census {
 public:
  // A session that has ended counts as long as its saved value is kept.
  struct Count {
    uint64_t key_count = 0;
    uint64_t expiring_count = 0;
    double ttl_ms_sum = 0;
  };

  // Counts on, unless that would take more than a small share of a core. Waits for the disk.
  absl::Status Advance(const Service& service, const KeyRules& rules) ABSL_LOCKS_EXCLUDED(mutex_);
  // By the numbers of the databases.
  std::map<int64_t, Count> counts() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  absl::Status CountPage(const Service& service, const KeyRules& rules) ABSL_LOCKS_EXCLUDED(mutex_);

  mutable absl::Mutex mutex_;
  std::map<int64_t, Count> counts_ ABSL_GUARDED_BY(mutex_);
  absl::Time paused_at_ ABSL_GUARDED_BY(mutex_);
  absl::Duration pause_ ABSL_GUARDED_BY(mutex_);  // It is infinite while a thread counts.

  // These belong to that thread.
  int64_t database_ = 0;
  std::string last_key_;
  Count partial_;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_CENSUS_H_
