#include "node/store/reopening.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "node/files/marks_file.h"
#include "node/files/members_file.h"
#include "node/files/quarantine_file.h"
#include "node/files/restored_file.h"
#include "storage/format/file_names.h"
#include "storage/format/floor_file.h"
#include "storage/format/identity.h"
#include "storage/format/index_file.h"
#include "storage/format/replace_file.h"

namespace slipstream::node {
namespace {

absl::Status RemoveIfThere(storage::FileSystem* fs, absl::string_view directory,
                           absl::string_view name) {
  const absl::Status removed = fs->Remove(storage::JoinPath(directory, name));
  return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
}

absl::Status MoveStore(storage::FileSystem* fs, absl::string_view directory,
                       const std::string& aside) {
  SLIP_RETURN_IF_ERROR(fs->CreateDirectory(aside));
  SLIP_ASSIGN_OR_RETURN(std::vector<std::string> names, fs->ListDirectory(directory));
  // Without the file `members`, a node that is started on the old store calls nobody.
  std::erase_if(names, [](const std::string& name) {
    return !storage::IsStoreFileName(name) && name != kMarksFileName && name != kRestoredFileName &&
           name != kQuarantineFileName;
  });
  // A rename between two directories need not be one step for a crash, so it is the second choice.
  for (const std::string& name : names) {
    const std::string from = storage::JoinPath(directory, name);
    const std::string to = storage::JoinPath(aside, name);
    absl::Status moved = fs->Link(from, to);
    if (absl::IsFailedPrecondition(moved)) moved = fs->Rename(from, to);
    if (!absl::IsAlreadyExists(moved)) SLIP_RETURN_IF_ERROR(moved);
  }
  SLIP_RETURN_IF_ERROR(fs->SyncDirectory(aside));
  for (const std::string& name : names) SLIP_RETURN_IF_ERROR(RemoveIfThere(fs, directory, name));
  return fs->SyncDirectory(directory);
}

absl::Status RemoveDurably(storage::FileSystem* fs, absl::string_view directory,
                           absl::string_view name) {
  SLIP_RETURN_IF_ERROR(RemoveIfThere(fs, directory, name));
  return fs->SyncDirectory(directory);
}

// Leaves a file that vouches for nothing, but still tells which writes are the node's own.
absl::Status DropMarks(storage::FileSystem* fs, absl::string_view directory) {
  const absl::StatusOr<MarksFile> old = ReadMarksFile(fs, directory);
  if (!old.ok()) return RemoveDurably(fs, directory, kMarksFileName);
  return storage::ReplaceFile(fs, directory, kMarksFileName, EncodeMarksFile({.line = old->line}));
}

absl::Status DropFloor(storage::FileSystem* fs, absl::string_view directory) {
  // The log is right without a floor, but the runs that the index names are not.
  SLIP_RETURN_IF_ERROR(RemoveDurably(fs, directory, storage::kIndexFileName));
  SLIP_RETURN_IF_ERROR(DropMarks(fs, directory));
  return RemoveDurably(fs, directory, storage::kFloorFileName);
}

std::string AsideOf(absl::string_view directory, const MembersFile& file) {
  return absl::StrFormat("%s/store-%016x",
                         storage::JoinPath(directory, storage::kSetAsideDirectoryName),
                         static_cast<uint64_t>(file.actor));
}

absl::Status Reopen(storage::FileSystem* fs, absl::string_view directory, MembersFile& file) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<storage::DirectoryLock> lock,
                        fs->LockDirectory(directory));
  if (file.reopening == Reopening::kStartOver) {
    SLIP_RETURN_IF_ERROR(MoveStore(fs, directory, AsideOf(directory, file)));
    file = {
        .actor = file.actor, .is_pristine = true, .expects_cluster = true, .has_lost_epoch = true};
  } else {
    SLIP_RETURN_IF_ERROR(DropFloor(fs, directory));
    file.reopening = Reopening::kNone;
    file.deletes = {};
  }
  return storage::ReplaceFile(fs, directory, kMembersFileName, EncodeMembersFile(file));
}

}  // namespace

absl::Status PrepareReopening(storage::FileSystem* fs, absl::string_view directory,
                              storage::Options& options) {
  absl::StatusOr<MembersFile> file = ReadMembersFile(fs, directory);
  // MembersKeeper::Load judges a file that is missing or damaged, and the engine the directory.
  if (!file.ok()) return absl::IsUnavailable(file.status()) ? file.status() : absl::OkStatus();
  if (file->reopening != Reopening::kNone) SLIP_RETURN_IF_ERROR(Reopen(fs, directory, *file));
  if (!file->has_lost_epoch || !options.cluster_name.empty()) return absl::OkStatus();
  // Until the new store exists, the file names the actor of the one that was set aside.
  const absl::StatusOr<storage::Identity> old =
      storage::ReadIdentity(fs, AsideOf(directory, *file));
  if (old.ok()) options.cluster_name = storage::ClusterNameOf(*old);
  return absl::IsUnavailable(old.status()) ? old.status() : absl::OkStatus();
}

}  // namespace slipstream::node
