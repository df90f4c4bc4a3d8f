#include "cli/fetch/backup_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "base/digest.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"
#include "node/backup/succession.h"
#include "storage/format/identity.h"
#include "storage/snapshot/own_files.h"
#include "storage/snapshot/partial_snapshot.h"

namespace slipstream::cli {
namespace {

// Hidden, so that DIR/* are the snapshots.
constexpr absl::string_view kLockName = ".fetch.lock";
constexpr absl::string_view kPartialName = "fetch.partial";
// While a snapshot is removed, its name stands between these.
constexpr absl::string_view kPrunedPrefix = "pruned";
constexpr absl::string_view kPrunedSuffix = ".partial";
constexpr size_t kRootDigitCount = 16;

// Returns the name of a fetched snapshot, and the one that it gets if that is taken.
std::array<std::string, 2> NamesFor(const storage::SnapshotHeader& header) {
  const absl::Time time = absl::FromUnixMillis(static_cast<int64_t>(header.created_at_ms));
  const auto name = [&](const char* format) {
    return absl::StrCat("slip-", absl::FormatTime(format, time, absl::UTCTimeZone()), "-",
                        base::ToHex(header.root).substr(0, kRootDigitCount));
  };
  return {name("%Y%m%dT%H%M%SZ"), name("%Y%m%dT%H%M%E3SZ")};
}

bool HasFetchedName(const node::SnapshotInfo& info) {
  const std::array<std::string, 2> names = NamesFor(info.file.header);
  const std::string name = std::filesystem::path(info.path).filename();
  return std::find(names.begin(), names.end(), name) != names.end();
}

// A cluster that has lost all its data and begun anew has its old name, but another id. A node
// alone may have no cluster id, and then has another node id.
bool AreOfOneCluster(const node::SnapshotInfo& a, const node::SnapshotInfo& b) {
  if (a.cluster_name != b.cluster_name || !a.origin.has_value() || !b.origin.has_value()) {
    return false;
  }
  if (a.origin->cluster_id == 0 || b.origin->cluster_id == 0) {
    return a.file.header.node_id == b.file.header.node_id;
  }
  return a.origin->cluster_id == b.origin->cluster_id;
}

// Earlier versions have put no name between the two.
bool IsPrunedName(absl::string_view name) {
  return absl::ConsumePrefix(&name, kPrunedPrefix) && absl::ConsumeSuffix(&name, kPrunedSuffix) &&
         (name.empty() || absl::StartsWith(name, "-slip-"));
}

bool Exists(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(std::filesystem::symlink_status(path, error));
}

// Whether `path` is a directory whose own files are files, and neither it nor they are symbolic
// links. What other programs have put there does not matter.
bool IsPlain(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(std::filesystem::symlink_status(path, error))) return false;
  for (std::filesystem::directory_iterator each(path, error), end; !error && each != end;
       each.increment(error)) {
    if (!storage::IsOwnFileName(each->path().filename().string())) continue;
    if (!std::filesystem::is_regular_file(each->symlink_status(error))) return false;
  }
  return !error;
}

// Returns the name of a directory within `path` that somebody may miss; empty if there is none.
// File managers and NAS systems keep notes on the files in directories such as .AppleDouble and
// @eaDir.
std::string FindUsersDirectory(const std::string& path) {
  std::error_code error;
  for (std::filesystem::directory_iterator each(path, error), end; !error && each != end;
       each.increment(error)) {
    std::string name = each->path().filename();
    if (name.front() == '.' || name.front() == '@') continue;
    if (std::filesystem::is_directory(each->symlink_status(error))) return name;
  }
  return "";
}

// Returns why the earlier snapshot must stay; empty if the later one can take its place.
std::string WhyStillNeeded(storage::FileSystem* fs, const node::Succession& succession) {
  if (const std::string name = FindUsersDirectory(succession.earlier.path); !name.empty()) {
    return absl::StrCat("somebody has put the directory ", Quote(name), " into it");
  }
  const absl::StatusOr<uint64_t> count = node::CountLackedWrites(fs, succession);
  if (!count.ok()) {
    return absl::StrCat("it cannot be compared with the new snapshot: ", count.status().message());
  }
  if (*count == 0) return "";
  return absl::StrCat("it has writes of ", FormatCount(*count, "key", "keys"),
                      " that the new snapshot may lack");
}

// Of a link it removes the link alone.
absl::Status RemoveAll(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (!error) return absl::OkStatus();
  return absl::UnknownError(absl::StrCat("remove ", path, ": ", error.message()));
}

}  // namespace

absl::StatusOr<std::unique_ptr<BackupDirectory>> BackupDirectory::Open(storage::FileSystem* fs,
                                                                       const std::string& path,
                                                                       std::ostream* warnings) {
  if (Exists(storage::JoinPath(path, storage::kIdentityFileName))) {
    return absl::FailedPreconditionError(absl::StrCat(
        path, " is a snapshot or a data directory: name a directory that is to hold snapshots"));
  }
  SLIP_RETURN_IF_ERROR(fs->CreateDirectory(path));
  std::unique_ptr<BackupDirectory> directory(new BackupDirectory(fs, path, warnings));
  SLIP_RETURN_IF_ERROR(directory->Lock());
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs->ListDirectory(path));
  for (const std::string& name : names) {
    if (IsPrunedName(name)) directory->RemovePruned(storage::JoinPath(path, name));
  }
  if (!IsPlain(directory->partial_path())) SLIP_RETURN_IF_ERROR(directory->RemovePartial());
  SLIP_ASSIGN_OR_RETURN(node::SnapshotList list, node::ListSnapshots(fs, path));
  for (const node::UnusableSnapshot& each : list.unusable) {
    if (!absl::IsDataLoss(each.error)) continue;
    directory->Warn(absl::StrCat(Escape(each.path),
                                 " is neither used nor pruned: ", Escape(each.error.message())));
  }
  for (auto info = list.snapshots.rbegin(); info != list.snapshots.rend(); ++info) {
    if (IsPlain(info->path)) directory->earlier_.push_back(std::move(*info));
  }
  return directory;
}

BackupDirectory::~BackupDirectory() {
  if (lock_descriptor_ >= 0) ::close(lock_descriptor_);
}

absl::Status BackupDirectory::Lock() {
  const std::string path = storage::JoinPath(path_, kLockName);
  lock_descriptor_ = ::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
  if (lock_descriptor_ >= 0 && ::flock(lock_descriptor_, LOCK_EX | LOCK_NB) == 0) {
    return absl::OkStatus();
  }
  const int error = errno;
  if (lock_descriptor_ >= 0 && (error == ENOLCK || error == EOPNOTSUPP || error == ENOSYS)) {
    Warn(absl::StrCat(Escape(path_),
                      " is on a file system without locks, so nothing keeps a second fetch out"));
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      error == EWOULDBLOCK ? absl::StrCat("another fetch into ", path_, " is under way")
                           : absl::StrCat("lock ", path, ": ", std::strerror(error)));
}

std::string BackupDirectory::partial_path() const { return storage::JoinPath(path_, kPartialName); }

absl::Status BackupDirectory::RemovePartial() { return RemoveAll(partial_path()); }

// On a share, no file can be removed while another program has it open. That must cost no backup.
void BackupDirectory::RemovePruned(const std::string& path) {
  if (const absl::Status removed = RemoveAll(path); !removed.ok()) Warn(removed.message());
}

void BackupDirectory::Warn(absl::string_view text) {
  warnings_ << "slipctl: warning: " << text << "\n";
}

absl::StatusOr<std::string> BackupDirectory::Name(const storage::SnapshotFile& file) {
  std::string path;
  for (const std::string& name : NamesFor(file.header)) {
    path = storage::JoinPath(path_, name);
    if (Exists(path)) continue;
    SLIP_RETURN_IF_ERROR(storage::NameSnapshot(fs_, partial_path(), file, path));
    return path;
  }
  return absl::AlreadyExistsError(
      absl::StrCat(path, " is there already: does the node's clock stand still?"));
}

absl::Status BackupDirectory::Prune(const node::SnapshotInfo& fetched, Keys keys,
                                    uint32_t keep_count,
                                    absl::FunctionRef<void(const std::string& path)> removed) {
  if (fetched.was_forced()) return absl::OkStatus();
  uint32_t kept_count = 1;
  for (const node::SnapshotInfo& info : earlier_) {
    if (!HasFetchedName(info) || !AreOfOneCluster(info, fetched)) continue;
    // The user may have renamed or removed it during the fetch.
    if (!IsPlain(info.path)) continue;
    const node::Succession succession{.earlier = info, .later = fetched};
    SLIP_RETURN_IF_ERROR(node::NoteIfSetBack(fs_, succession));
    if (kept_count < keep_count) {
      if (!info.was_forced()) ++kept_count;
      continue;
    }
    if (const std::string why = WhyStillNeeded(fs_, succession); !why.empty()) {
      Warn(absl::StrCat(Escape(info.path), " is not pruned: ", why));
      continue;
    }
    if (keys == Keys::kSomeMissing && !info.was_forced() &&
        info.file.header.lost_record_count == 0) {
      Warn(absl::StrCat(Escape(info.path), " is not pruned: the new snapshot may lack keys"));
      continue;
    }
    const std::string name = std::filesystem::path(info.path).filename();
    const std::string pruned_path =
        storage::JoinPath(path_, absl::StrCat(kPrunedPrefix, "-", name, kPrunedSuffix));
    if (const absl::Status moved = fs_->RenameDirectory(info.path, pruned_path); !moved.ok()) {
      Warn(absl::StrCat(Escape(info.path), " is not pruned: ", moved.message()));
      continue;
    }
    removed(info.path);
    RemovePruned(pruned_path);
  }
  return absl::OkStatus();
}

}  // namespace slipstream::cli
