// MortalFinder: the MortalWalk over all of a store, in memory and in the runs.
//
// The runs do not keep mortal entries apart. So the first walk over a run reads all of it, and
// notes for each page when the first of its entries is due. Later walks read only the pages that
// are due. Nothing of that is stored: docs/internals/collection.md, "How a key leaves".
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_MORTAL_FINDER_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_MORTAL_FINDER_H_

#include <cstdint>
#include <map>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/key_id.h"
#include "storage/background/collector.h"
#include "storage/memory/keydir.h"
#include "storage/memory/mortal_walk.h"
#include "storage/sorted_log/sorted_log.h"

namespace slipstream::storage {

// Not thread-safe. It belongs to whoever does the background work, so the runs in force do not
// change during a look.
class MortalFinder {
 public:
  // All must outlive it.
  MortalFinder(KeyDir* keydir, const SortedLog* sorted_log, const Collector* collector)
      : keydir_(*keydir), sorted_log_(*sorted_log), collector_(*collector) {}

  // As MortalWalk. Errors as SortedRun::Find.
  absl::StatusOr<MortalLook> Look(const base::KeyId& first, uint64_t until_ms,
                                  absl::FunctionRef<void(const LocatedEntry&)> visit);

  uint64_t memory_bytes() const;

 private:
  // For each page of a run, the time before which it has nothing to visit; 0 until it is read.
  using DueTimes = std::vector<uint64_t>;

  void ForgetAllBut(const Runs& runs);
  // Returns a beginning of `range` of which few pages are due.
  base::KeyRange Narrow(const base::KeyRange& range, const Runs& runs, uint64_t until_ms) const;

  KeyDir& keydir_;
  const SortedLog& sorted_log_;
  const Collector& collector_;
  std::map<uint64_t, DueTimes> due_times_;  // By the number of the run.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_MORTAL_FINDER_H_
