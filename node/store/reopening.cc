#include "node/store/reopening.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "node/store/marks_file.h"
#include "node/store/members_file.h"
#include "node/store/quarantine_file.h"
#include "node/store/restored_file.h"
#include "storage/format/file_names.h"
#include "storage/format/floor_file.h"
#include "storage/format/identity.h"
#include "storage/format/index_file.h"
#include "storage/format/replace_file.h"

namespace slipstream::node {
namespace {

absl::Status MoveStore(storage::FileSystem* fs, absl::string_view directory,
                       const std::string& aside) {
  SLIP_RETURN_IF_ERROR(fs->CreateDirectory(aside));
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs->ListDirectory(directory));
  for (const std::string& name : names) {
    // Without the file `members`, a node that is started on the old store calls nobody.
    if (!storage::IsStoreFileName(name) && name != kMarksFileName && name != kRestoredFileName &&
        name != kQuarantineFileName)
      continue;
    SLIP_RETURN_IF_ERROR(
        fs->Rename(storage::JoinPath(directory, name), storage::JoinPath(aside, name)));
  }
  SLIP_RETURN_IF_ERROR(fs->SyncDirectory(aside));
  return fs->SyncDirectory(directory);
}

absl::Status DropFloor(storage::FileSystem* fs, absl::string_view directory) {
  // The log is right without a floor, but the runs that the index names are not.
  for (const absl::string_view name :
       {storage::kIndexFileName, kMarksFileName, storage::kFloorFileName}) {
    const absl::Status removed = fs->Remove(storage::JoinPath(directory, name));
    if (!absl::IsNotFound(removed)) SLIP_RETURN_IF_ERROR(removed);
    SLIP_RETURN_IF_ERROR(fs->SyncDirectory(directory));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status PrepareReopening(storage::FileSystem* fs, absl::string_view directory,
                              storage::Options& options) {
  // MembersKeeper::Load judges a file that cannot be read.
  MembersFile file = ReadMembersFile(fs, directory).value_or(MembersFile());
  if (file.reopening == Reopening::kNone) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<storage::DirectoryLock> lock,
                        fs->LockDirectory(directory));
  if (file.reopening == Reopening::kStartOver) {
    const std::string aside = absl::StrFormat(
        "%s/store-%016x", storage::JoinPath(directory, storage::kSetAsideDirectoryName),
        static_cast<uint64_t>(file.actor));
    SLIP_RETURN_IF_ERROR(MoveStore(fs, directory, aside));
    if (options.cluster_name.empty()) {
      SLIP_ASSIGN_OR_RETURN(const storage::Identity identity, storage::ReadIdentity(fs, aside));
      options.cluster_name = storage::ClusterNameOf(identity);
    }
    file = {.is_pristine = true, .expects_cluster = true, .has_lost_epoch = true};
  } else {
    SLIP_RETURN_IF_ERROR(DropFloor(fs, directory));
    file.reopening = Reopening::kNone;
    file.deletes = {};
  }
  return storage::ReplaceFile(fs, directory, kMembersFileName, EncodeMembersFile(file));
}

}  // namespace slipstream::node
