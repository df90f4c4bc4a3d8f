#include "cli/folder/bystanders.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <functional>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "cli/folder/folder_io.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

namespace fs = std::filesystem;

uint64_t BytesBelow(const fs::path& top) {
  uint64_t bytes = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator entry(top, error); !error && entry != end(entry);
       entry.increment(error)) {
    std::error_code of_entry;
    if (!fs::is_regular_file(entry->symlink_status(of_entry))) continue;
    const uint64_t size = entry->file_size(of_entry);
    if (!of_entry) bytes += size;
  }
  return bytes;
}

absl::Status RemoveOldAsides(const std::string& store, const std::string& newest) {
  std::set<std::string, std::greater<>> older;
  std::error_code error;
  for (fs::directory_iterator entry(store, error); !error && entry != end(entry);
       entry.increment(error)) {
    if (entry->path() != newest) older.insert(entry->path());
  }
  size_t count = 1;
  uint64_t bytes = BytesBelow(newest);
  for (const std::string& path : older) {
    bytes += BytesBelow(path);
    if (++count > kAsidesMax || bytes > kAsideBytesMax) SLIP_RETURN_IF_ERROR(RemoveFolder(path));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> SetAside(const std::string& top, const std::set<std::string>& paths,
                                     const std::string& store) {
  const std::string aside = absl::StrCat(
      store, "/", absl::FormatTime("%Y-%m-%dT%H:%M:%E6SZ", absl::Now(), absl::UTCTimeZone()));
  for (const std::string& path : paths) {
    const fs::path from = fs::path(top) / path;
    const fs::path to = fs::path(aside) / path;
    std::error_code error;  // The move then fails too.
    fs::create_directories(to.parent_path(), error);
    OpenToOwner(from.parent_path());
    OpenToOwner(from);
    if (std::rename(from.c_str(), to.c_str()) != 0) return DiskError("set aside", from);
  }
  SLIP_RETURN_IF_ERROR(RemoveOldAsides(store, aside));
  return aside;
}

std::string FindProcessWithin(const std::string& top) {
  std::error_code error;
  const std::string within = fs::canonical(top, error).string() + "/";
  if (error) return "";
  for (fs::directory_iterator entry("/proc", error); !error && entry != end(entry);
       entry.increment(error)) {
    const std::string pid = entry->path().filename();
    std::error_code hidden;
    if (!absl::ascii_isdigit(static_cast<unsigned char>(pid.front())) ||
        !absl::StartsWith(fs::read_symlink(entry->path() / "cwd", hidden).string() + "/", within))
      continue;
    std::string name;
    std::getline(std::ifstream(entry->path() / "comm"), name);
    return absl::StrCat(Escape(name), " (pid ", pid, ")");
  }
  return "";
}

}  // namespace slipstream::cli
