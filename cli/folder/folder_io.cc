#include "cli/folder/folder_io.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/cleanup/cleanup.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/digest.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// Errors say what is wrong with the file, without its name.
absl::StatusOr<std::string> ReadContent(const std::string& path, const struct stat& facts) {
  if (!S_ISREG(facts.st_mode)) return absl::UnknownError("is neither a file, a folder nor a link");
  const auto size = static_cast<size_t>(facts.st_size);
  if (size > kFolderFileBytesMax)
    return absl::UnknownError(absl::StrCat("is too large, with ", FormatBytes(size)));
  const auto unreadable = [] {
    return absl::UnknownError(absl::StrCat("cannot be read: ", std::strerror(errno)));
  };
  const int file = ::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  if (file < 0) return unreadable();
  const absl::Cleanup close = [file] { ::close(file); };
  std::string bytes(size + 1, '\0');
  size_t done = 0;
  while (const ssize_t count = ::read(file, bytes.data() + done, bytes.size() - done)) {
    if (count < 0) return unreadable();
    done += static_cast<size_t>(count);
  }
  if (done != size) return absl::UnknownError("has changed while it was read");
  bytes.pop_back();
  return bytes;
}

// Returns "" for what is no link.
std::string TargetOf(const std::string& path) {
  std::error_code no_link;
  return std::filesystem::read_symlink(path, no_link);
}

// Not thread-safe.
class FolderReader {
 public:
  FolderReader(std::string top, std::vector<Exclusion> excluded)
      : top_(std::move(top)), excluded_(std::move(excluded)) {}

  absl::StatusOr<Folder> Read() {
    struct stat facts;
    if (::stat(top_.c_str(), &facts) != 0) return DiskError("read", top_);
    folder_.modes[kTopPath] = (facts.st_mode & kModeMax) | kPrivateFolderMode;
    SLIP_RETURN_IF_ERROR(ReadBelow(""));
    for (std::string& fault : FaultsOfFolder(folder_)) faults_.push_back(std::move(fault));
    std::sort(faults_.begin(), faults_.end());
    SLIP_RETURN_IF_ERROR(
        RefuseFaults(absl::StrCat(Escape(top_), " has files that cannot be applied"), faults_));
    return std::move(folder_);
  }

 private:
  // `parent` is empty or ends in "/". The system's bound on paths ends the recursion.
  absl::Status ReadBelow(const std::string& parent) {
    const std::string place = absl::StrCat(top_, "/", parent);
    std::error_code error;
    for (std::filesystem::directory_iterator entry(place, error), end; !error && entry != end;
         entry.increment(error)) {
      const std::string path = parent + entry->path().filename().string();
      std::error_code of_link;  // A pattern for a folder also names a link to one.
      if (!IsExcluded(entry->is_directory(of_link) ? path + "/" : path))
        SLIP_RETURN_IF_ERROR(ReadEntry(path));
    }
    errno = error.value();
    return error ? DiskError("read", place) : absl::OkStatus();
  }

  bool IsExcluded(const std::string& path) const {
    return path != kModesPath &&
           absl::c_any_of(excluded_, [&](const Exclusion& each) { return each.Matches(path); });
  }

  absl::Status ReadEntry(const std::string& path) {
    const std::string place = absl::StrCat(top_, "/", path);
    struct stat facts;
    if (::lstat(place.c_str(), &facts) != 0) return DiskError("read", place);
    const FileMode mode = facts.st_mode & kModeMax;
    if (S_ISDIR(facts.st_mode)) {
      folder_.modes[path + "/"] = mode | kPrivateFolderMode;
      SLIP_RETURN_IF_ERROR(ReadBelow(path + "/"));
    } else if (S_ISLNK(facts.st_mode)) {
      folder_.links[path] = TargetOf(place);
    } else if (absl::StatusOr<std::string> bytes = ReadContent(place, facts); bytes.ok()) {
      bytes_ += path.size() + bytes->size();
      folder_.files.emplace(path, *std::move(bytes));
      folder_.modes[path] = mode;
    } else {
      faults_.push_back(absl::StrCat("\"", Escape(path), "\" ", bytes.status().message()));
    }
    return CheckFolderSize(top_, folder_.files.size() + folder_.links.size() + faults_.size(),
                           bytes_);
  }

  const std::string top_;
  const std::vector<Exclusion> excluded_;
  Folder folder_;
  uint64_t bytes_ = 0;
  std::vector<std::string> faults_;
};

// Visits all below `top` that can be read. Enters a folder if `visit` returns true, and no link.
void Walk(const std::string& top, absl::FunctionRef<bool(const std::string&)> visit) {
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(
      top, std::filesystem::directory_options::skip_permission_denied, error);
  for (; !error && entry != end(entry); entry.increment(error)) {
    if (!visit(entry->path())) entry.disable_recursion_pending();
  }
}

std::string HashOfPath(const std::string& path, char kind, absl::string_view what) {
  constexpr size_t kDigitCount = 16;
  return base::ToHex(base::Sha256(absl::StrCat(path, std::string{'\0', kind}, what)))
      .substr(0, kDigitCount);
}

// Returns "" for what no version can hold.
std::string HashOnDisk(const std::string& place, const std::string& path,
                       const struct stat& facts) {
  if (S_ISDIR(facts.st_mode)) return HashOfPath(path + "/", 'd', "");
  if (S_ISLNK(facts.st_mode)) return HashOfPath(path, 'l', TargetOf(place));
  const absl::StatusOr<std::string> bytes = ReadContent(place, facts);
  return bytes.ok() ? HashOfPath(path, 'f', base::ToHex(base::Sha256(*bytes))) : "";
}

absl::Status WriteContent(const std::string& path, absl::string_view bytes, FileMode mode) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, kPrivateFileMode);
  if (file < 0) return DiskError("write", path);
  const absl::Cleanup close = [file] { ::close(file); };
  while (!bytes.empty()) {
    const ssize_t count = ::write(file, bytes.data(), bytes.size());
    if (count < 0) return DiskError("write", path);
    bytes.remove_prefix(static_cast<size_t>(count));
  }
  return ::fchmod(file, mode) == 0 ? absl::OkStatus() : DiskError("write", path);
}

absl::Status MakeFolder(const std::string& path, FileMode mode) {
  // The umask has no say in chmod.
  const bool is_made =
      ::mkdir(path.c_str(), kPrivateFolderMode) == 0 && ::chmod(path.c_str(), mode) == 0;
  return is_made ? absl::OkStatus() : DiskError("make", path);
}

}  // namespace

absl::StatusOr<Folder> ReadFolder(const std::string& top, const std::vector<Exclusion>& excluded) {
  return FolderReader(top, excluded).Read();
}

Drift FindDrift(const std::string& top, const Folder& folder) {
  Drift drift{.changed = EmptyFoldersOf(folder), .foreign = {}};
  for (const auto& [path, content] : folder.files) drift.changed.insert(path);
  for (const auto& [path, target] : folder.links) drift.changed.insert(path);
  Walk(top, [&](const std::string& place) {
    const std::string path = place.substr(top.size() + 1);
    struct stat facts;
    if (::lstat(place.c_str(), &facts) != 0) return false;
    if (const auto file = folder.files.find(path); file != folder.files.end()) {
      const absl::StatusOr<std::string> bytes = ReadContent(place, facts);
      if (bytes.ok() && *bytes == file->second.bytes()) drift.changed.erase(path);
    } else if (const auto link = folder.links.find(path); link != folder.links.end()) {
      if (TargetOf(place) == link->second) drift.changed.erase(path);
    } else if (S_ISDIR(facts.st_mode) && folder.modes.contains(path + "/")) {
      drift.changed.erase(path + "/");
      return true;
    } else {
      drift.foreign.insert(path);
    }
    return false;
  });
  return drift;
}

Inventory InventoryOf(const Folder& folder) {
  Inventory known;
  for (const auto& [path, mode] : folder.modes) {
    known.insert(IsFolderPath(path)
                     ? HashOfPath(path, 'd', "")
                     : HashOfPath(path, 'f', base::ToHex(folder.files.at(path).digest())));
  }
  for (const auto& [path, target] : folder.links) known.insert(HashOfPath(path, 'l', target));
  return known;
}

std::set<std::string> FindUnknown(const std::string& top, const Inventory& known) {
  std::set<std::string> unknown;
  Walk(top, [&](const std::string& place) {
    const std::string path = place.substr(top.size() + 1);
    struct stat facts;
    if (::lstat(place.c_str(), &facts) != 0) return false;
    if (known.contains(HashOnDisk(place, path, facts))) return S_ISDIR(facts.st_mode);
    unknown.insert(path);
    return false;
  });
  return unknown;
}

std::string AccessTo(const std::string& top, const FileModes& modes) {
  std::string text;
  for (const auto& [path, mode] : modes) {
    struct stat facts;
    if (::lstat(absl::StrCat(top, "/", path).c_str(), &facts) == 0)
      absl::StrAppend(&text, facts.st_mode & ALLPERMS, " ", facts.st_uid, " ", facts.st_gid, "\n");
  }
  return base::ToHex(base::Sha256(text));
}

bool OpenToOwner(const std::string& path) {
  struct stat facts;
  if (::lstat(path.c_str(), &facts) != 0 || !S_ISDIR(facts.st_mode)) return false;
  return ::access(path.c_str(), R_OK | W_OK | X_OK) == 0 ||
         ::chmod(path.c_str(), (facts.st_mode & ALLPERMS) | kPrivateFolderMode) == 0;
}

absl::Status WriteFolder(const Folder& folder, const std::string& top) {
  SLIP_RETURN_IF_ERROR(RefuseFaults("these are no paths", FaultsOfFolder(folder)));
  SLIP_RETURN_IF_ERROR(MakeFolder(top, folder.modes.at(kTopPath)));
  // In byte order, a folder comes before what it holds.
  for (const auto& [path, mode] : folder.modes) {
    if (path == kTopPath) continue;
    const std::string place = absl::StrCat(top, "/", path);
    const auto file = folder.files.find(path);
    SLIP_RETURN_IF_ERROR(file == folder.files.end()
                             ? MakeFolder(place, mode)
                             : WriteContent(place, file->second.bytes(), mode));
  }
  // Last, so that nothing is written through one.
  for (const auto& [path, target] : folder.links) {
    const std::string place = absl::StrCat(top, "/", path);
    if (::symlink(target.c_str(), place.c_str()) != 0) return DiskError("make", place);
  }
  return absl::OkStatus();
}

absl::Status CheckNoMounts(const std::string& top) {
  absl::Status status;
  const auto visit = [&status](const std::string& place) {
    struct statx facts;
    if (::statx(AT_FDCWD, place.c_str(), AT_SYMLINK_NOFOLLOW, STATX_TYPE, &facts) != 0)
      return false;
    if ((facts.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0) return S_ISDIR(facts.stx_mode);
    status = absl::FailedPreconditionError(Escape(place) +
                                           " is a mount point, which sync cannot replace");
    return false;
  };
  if (visit(top)) Walk(top, visit);
  return status;
}

absl::Status RemoveFolder(const std::string& top) {
  SLIP_RETURN_IF_ERROR(CheckNoMounts(top));
  if (OpenToOwner(top)) Walk(top, OpenToOwner);
  std::error_code error;
  std::filesystem::remove_all(top, error);
  errno = error.value();
  return error ? DiskError("remove", top) : absl::OkStatus();
}

absl::Status DiskError(const char* verb, const std::string& path) {
  const char* const reason = std::strerror(errno);
  return absl::UnknownError(absl::StrCat("cannot ", verb, " ", Escape(path), ": ", reason));
}

}  // namespace slipstream::cli
