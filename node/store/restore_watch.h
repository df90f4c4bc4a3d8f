// RestoreWatch: counts the keys that a node got from a snapshot, and that its peers then delete or
// replace by writes from before the restore. That is how replication works, but it undoes the
// restore of an operator who wanted those keys back, and who must hear of it.
//
// The counts outlast a restart in the file `restored`: docs/internals/storage_format.md,
// "Restored".
#ifndef SLIPSTREAM_NODE_STORE_RESTORE_WATCH_H_
#define SLIPSTREAM_NODE_STORE_RESTORE_WATCH_H_

#include <atomic>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/version.h"
#include "node/files/restored_file.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

// Thread-safe.
class RestoreWatch {
 public:
  // The watch ends so long after the node's first start, or after the last key that it counted.
  static constexpr absl::Duration kWatchTime = absl::Hours(24);

  // `fs` and `engine`, whose store is in `directory`, must outlive the watch.
  RestoreWatch(storage::FileSystem* fs, absl::string_view directory, storage::Engine* engine)
      : fs_(fs), directory_(directory), engine_(*engine) {}

  // Begins to watch if the directory has the file. One that is damaged counts as none. Errors as
  // the file system.
  absl::Status Load() ABSL_LOCKS_EXCLUDED(mutex_, step_mutex_);

  // Calls `apply`, which gives `records` of a peer to the engine, and counts what they undo.
  // Returns its result, or an error of Engine::GetEntries. Costs one atomic load if nothing is
  // watched.
  using Apply = absl::FunctionRef<absl::StatusOr<storage::WriteResult>()>;
  absl::StatusOr<storage::WriteResult> Watch(absl::Span<const storage::Record> records,
                                             absl::Time now, Apply apply)
      ABSL_LOCKS_EXCLUDED(applying_mutex_, mutex_);

  // Whether Watch has to see a record with that HLC.
  bool Watches(base::Hlc hlc) const { return hlc < restored_hlc_.load(std::memory_order_relaxed); }

  // Saves the counts if they have changed, and ends the watch when its time has come. What fails on
  // the disk is tried again at the next step.
  void Step(absl::Time wall) ABSL_LOCKS_EXCLUDED(mutex_, step_mutex_);
  // Only saves them, likewise.
  void Save() ABSL_LOCKS_EXCLUDED(mutex_, step_mutex_);

  // None: the node was not restored, or the watch has ended.
  absl::optional<RestoredFile> report() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  storage::FileSystem* const fs_;
  const std::string directory_;
  storage::Engine& engine_;
  // A write below this HLC is from before the restore. 0 while nothing is watched.
  std::atomic<base::Hlc> restored_hlc_ = 0;

  // Held from the look before an Apply to the look after it, lest two peers bring one record and
  // it count twice.
  absl::Mutex applying_mutex_;
  absl::Mutex step_mutex_;  // Held while the disk works.
  absl::optional<RestoredFile> saved_ ABSL_GUARDED_BY(step_mutex_);
  mutable absl::Mutex mutex_;
  absl::optional<RestoredFile> file_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_RESTORE_WATCH_H_
