// BackupDirectory: the directory that snapshots are fetched into: its lock, the names in it, and
// which of its snapshots may be removed. What a crash leaves: docs/internals/storage_format.md, "A
// fetched snapshot".
#ifndef SLIPSTREAM_CLI_FETCH_BACKUP_DIRECTORY_H_
#define SLIPSTREAM_CLI_FETCH_BACKUP_DIRECTORY_H_

#include <cstdint>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/backup/snapshot_info.h"
#include "storage/format/snapshot_file.h"
#include "storage/io/file_system.h"

namespace slipstream::cli {

// Follows no link that it finds in the directory. Errors are the file system's unless named. Not
// thread-safe.
class BackupDirectory {
 public:
  // Creates `path` if need be, locks it, and removes what a crash has left that is of no use.
  // FAILED_PRECONDITION if another fetch has it, or if it is a snapshot or a data directory. `fs`
  // is this machine's. It and `warnings` must outlive the result.
  static absl::StatusOr<std::unique_ptr<BackupDirectory>> Open(storage::FileSystem* fs,
                                                               const std::string& path,
                                                               std::ostream* warnings);
  ~BackupDirectory();
  BackupDirectory(const BackupDirectory&) = delete;
  BackupDirectory& operator=(const BackupDirectory&) = delete;

  // The snapshots that were there when it was opened, whatever their names; the newest first.
  const std::vector<node::SnapshotInfo>& earlier() const { return earlier_; }
  // Where the next snapshot is put together.
  std::string partial_path() const;
  // Removes that directory, with whatever is in it.
  absl::Status RemovePartial();

  // Makes the snapshot of what is there, which `file` describes. Returns its path.
  absl::StatusOr<std::string> Name(const storage::SnapshotFile& file);

  // Removes earlier snapshots of the cluster of `fetched`, until `keep_count` are left with it, and
  // tells `removed` the path of each. It neither counts nor removes one whose name is not from
  // Name. One of a node that was behind does not count, and removes none. One with writes that
  // `fetched` may lack stays beyond the count, with a warning, and so does one that holds a
  // directory of the user's. What cannot be removed gets a warning too, and the next Open tries
  // again.
  // If the node has said that keys are missing, only snapshots go that lack some too.
  enum class Keys { kAll, kSomeMissing };
  absl::Status Prune(const node::SnapshotInfo& fetched, Keys keys, uint32_t keep_count,
                     absl::FunctionRef<void(const std::string& path)> removed);

 private:
  BackupDirectory(storage::FileSystem* fs, const std::string& path, std::ostream* warnings)
      : fs_(fs), path_(path), warnings_(*warnings) {}

  absl::Status Lock();
  void RemovePruned(const std::string& path);
  void Warn(absl::string_view text);

  storage::FileSystem* const fs_;
  const std::string path_;
  std::ostream& warnings_;
  int lock_descriptor_ = -1;
  std::vector<node::SnapshotInfo> earlier_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FETCH_BACKUP_DIRECTORY_H_
