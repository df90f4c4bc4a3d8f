// MembersKeeper: has the file `members` in memory, and lets no change count before it is on disk.

#ifndef SLIPSTREAM_NODE_STORE_MEMBERS_KEEPER_H_
#define SLIPSTREAM_NODE_STORE_MEMBERS_KEEPER_H_

#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "node/files/members_file.h"
#include "node/store/disk_watch.h"
#include "node/store/feed.h"
#include "node/store/ledger_keeper.h"
#include "storage/engine.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

// Thread-safe but for Load.
class MembersKeeper {
 public:
  // `fs`, `engine` and `disk` must outlive the keeper.
  MembersKeeper(storage::FileSystem* fs, absl::string_view directory, storage::Engine* engine,
                DiskWatch* disk)
      : fs_(fs), directory_(directory), engine_(*engine), disk_(disk) {}

  // Reads the file, judges it against the log, and tells `ledger` what follows. `last_actor` is
  // what the identity said before the engine was opened. A missing or damaged file is no error;
  // others as the file system.
  absl::Status Load(base::ActorId last_actor, const LedgerKeeper& marks, gossip::Ledger& ledger);

  MembersFile file() const ABSL_LOCKS_EXCLUDED(mutex_);

  // Applies `change` to a copy, and if that differs, syncs it and makes it the file. After an error
  // of the file system all is as it was.
  absl::Status Change(absl::FunctionRef<void(MembersFile&)> change) ABSL_LOCKS_EXCLUDED(mutex_);

  // The node is about to mix its records with another node's. Errors as Change.
  absl::Status EndPristine();
  // The file as of the last change that has ended. Unlike file(), this never waits for the disk.
  // Shared, so that a reader keeps it during the next change.
  std::shared_ptr<const MembersFile> saved() const ABSL_LOCKS_EXCLUDED(saved_mutex_);
  // Whether the node has accepted an epoch that it has yet to enter.
  bool has_accepted() const { return saved()->promise.accepted.number != 0; }
  // Why the file could not be written the last time.
  absl::Status save_error() const ABSL_LOCKS_EXCLUDED(saved_mutex_);

 private:
  void Set(MembersFile file) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  storage::FileSystem* const fs_;
  const std::string directory_;
  storage::Engine& engine_;
  DiskWatch* const disk_;

  mutable absl::Mutex mutex_;  // Held while the disk works: changes are rare, and must not cross.
  MembersFile file_ ABSL_GUARDED_BY(mutex_);

  mutable absl::Mutex saved_mutex_;
  std::shared_ptr<const MembersFile> saved_ ABSL_GUARDED_BY(saved_mutex_);
  absl::Status save_error_ ABSL_GUARDED_BY(saved_mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_MEMBERS_KEEPER_H_
