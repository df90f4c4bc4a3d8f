// What the repairs of a node have done.
#ifndef SLIPSTREAM_NODE_REPAIR_REPAIR_STATS_H_
#define SLIPSTREAM_NODE_REPAIR_REPAIR_STATS_H_

#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace slipstream::node {

// Totals since Open, of the repairs that this node began and that have ended: catch-ups and audits.
struct RepairStats {
  uint64_t repair_count = 0;         // Successful repairs, except catch-ups that fetched nothing.
  uint64_t failed_repair_count = 0;  // Ended early, or as a catch-up without marks.
  uint64_t round_trip_count = 0;     // Answered calls.
  uint64_t metadata_bytes = 0;       // The size of the messages without keys and values.
  uint64_t received_record_count = 0;
  uint64_t received_record_bytes = 0;  // Keys and values.
  uint64_t sent_record_count = 0;
  uint64_t sent_record_bytes = 0;
  // Records that came to this node, in its repairs or by its peers' pushes, from too far ahead.
  uint64_t held_back_record_count = 0;
  uint64_t catch_up_count = 0;  // The part of `repair_count` that is catch-ups.

  void Add(const RepairStats& other) {
    repair_count += other.repair_count;
    failed_repair_count += other.failed_repair_count;
    round_trip_count += other.round_trip_count;
    metadata_bytes += other.metadata_bytes;
    received_record_count += other.received_record_count;
    received_record_bytes += other.received_record_bytes;
    sent_record_count += other.sent_record_count;
    sent_record_bytes += other.sent_record_bytes;
    held_back_record_count += other.held_back_record_count;
    catch_up_count += other.catch_up_count;
  }
};

// Thread-safe.
class RepairTotals {
 public:
  void Add(const RepairStats& stats) ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    stats_.Add(stats);
  }
  RepairStats Get() const ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    return stats_;
  }

 private:
  mutable absl::Mutex mutex_;
  RepairStats stats_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPAIR_REPAIR_STATS_H_
