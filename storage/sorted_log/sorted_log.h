// SortedLog: which runs are in force.
//
// The list changes as a whole, when a checkpoint adds a run or a merge replaces some. Whoever read
// a list and then takes a lock compares generations to learn whether it is still in force.
#ifndef SLIPSTREAM_STORAGE_SORTED_LOG_SORTED_LOG_H_
#define SLIPSTREAM_STORAGE_SORTED_LOG_SORTED_LOG_H_

#include <cstdint>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "storage/sorted_log/run_merge_cursor.h"
#include "storage/sorted_log/run_set.h"

namespace slipstream::storage {

// Thread-safe. A leaf among the locks.
class SortedLog {
 public:
  struct View {
    std::shared_ptr<const RunSet> runs;  // Never null.
    uint64_t generation = 0;
  };

  SortedLog();

  View view() const ABSL_LOCKS_EXCLUDED(mutex_);
  uint64_t generation() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns a copy of the list, newest first, which stays whole while another is put in force.
  Runs runs() const ABSL_LOCKS_EXCLUDED(mutex_);

  // Puts `runs`, newest first, in force.
  void Replace(Runs runs) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  mutable absl::Mutex mutex_;
  View view_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_SORTED_LOG_SORTED_LOG_H_
