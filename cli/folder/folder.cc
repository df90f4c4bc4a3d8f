#include "cli/folder/folder.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/arguments.h"
#include "cli/revert/revert_report.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

constexpr size_t kFaultsShownMax = 10;

bool IsReserved(absl::string_view path) {
  return absl::StartsWith(path, ".slipstream/") || absl::StrContains(path, "/.slipstream/");
}

std::string WhyNoPath(const std::string& path) {
  if (absl::StartsWith(path, "/")) return "is an absolute path";
  if (path.size() > kPathBytesMax)
    return absl::StrCat("has over ", FormatCount(kPathBytesMax), " bytes");
  if (!IsUtf8(path) || absl::StrContains(path, '\0')) return "has a name that is no text in UTF-8";
  if (IsReserved(path)) return "is in a folder named .slipstream, which is reserved";
  for (const absl::string_view part : absl::StrSplit(path, '/')) {
    if (part.empty()) return "has an empty name in its path";
    if (part == "." || part == "..") return absl::StrCat("has ", Quote(part), " in its path");
    if (part.size() > kPathPartBytesMax)
      return absl::StrCat("has a name of over ", kPathPartBytesMax, " bytes");
  }
  return "";
}

}  // namespace

Content::Content(std::string bytes)
    : digest_(base::Sha256(bytes)), bytes_(std::make_shared<const std::string>(std::move(bytes))) {}

bool IsFolderPath(absl::string_view path) { return absl::EndsWith(path, "/"); }

std::set<std::string> EmptyFoldersOf(const Folder& folder) {
  std::set<std::string> empty;
  for (const auto& [path, mode] : folder.modes) {
    if (!IsFolderPath(path) || path == kTopPath) continue;
    const auto below = folder.files.lower_bound(path);
    if (below == folder.files.end() || !absl::StartsWith(below->first, path)) empty.insert(path);
  }
  return empty;
}

void AddFoldersAbove(const std::string& path, std::set<std::string>& paths) {
  for (size_t end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1))
    paths.insert(path.substr(0, end + 1));
}

std::set<std::string> PathsOf(const Files& files) {
  std::set<std::string> paths = {kTopPath};
  for (const auto& [path, content] : files) {
    paths.insert(path);
    AddFoldersAbove(path, paths);
  }
  return paths;
}

FileMode ReadingBitsOf(const std::string& path) { return IsFolderPath(path) ? 0011 : 0044; }

FileMode ReadersOf(const std::string& path, const FileModes& modes) {
  // The bit to enter stands two places below the bit to read.
  const auto let_in_by = [&modes](const std::string& folder) { return modes.at(folder) << 2; };
  FileMode readers = modes.at(path) & ReadingBitsOf(path) & let_in_by(kTopPath);
  for (size_t end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1))
    readers &= let_in_by(path.substr(0, end + 1));
  return readers;
}

FileMode FolderModeFor(FileMode mode) { return mode | (mode & 0444) >> 2 | kPrivateFolderMode; }

bool IsPrivate(const std::string& path, FileMode mode) {
  return (ReadingBitsOf(path) & ~mode) != 0;
}

std::string DigestOf(const Files& files) {
  std::string lines;
  for (const auto& [path, content] : files) {
    absl::StrAppend(&lines, base::ToHex(content.digest()), "  ", path);
    lines += '\0';
  }
  return base::ToHex(base::Sha256(lines));
}

std::string NamePaths(const std::set<std::string>& paths) {
  KeyTally tally;
  for (const std::string& path : paths) tally.Add(path);
  return Examples(tally);
}

bool IsFileKey(absl::string_view path, absl::string_view value) {
  return !IsReserved(path) && !(value.empty() && (path.empty() || path.back() == '/'));
}

std::vector<std::string> FaultsOfPaths(const Files& files) {
  std::vector<std::string> faults;
  for (const auto& [path, content] : files) {
    std::string why = WhyNoPath(path);
    const auto below = files.lower_bound(path + "/");
    if (why.empty() && below != files.end() && absl::StartsWith(below->first, path + "/"))
      why = absl::StrCat("is a file, and also the folder of ", Quote(below->first));
    if (!why.empty()) faults.push_back(absl::StrCat("\"", Escape(path), "\" ", why));
  }
  return faults;
}

std::vector<std::string> FaultsOfFolder(const Folder& folder) {
  std::vector<std::string> faults = FaultsOfPaths(folder.files);
  const auto note = [&faults](const std::string& path, const std::string& why) {
    if (!why.empty()) faults.push_back(absl::StrCat("\"", Escape(path), "\" ", why));
  };
  for (const std::string& path : EmptyFoldersOf(folder)) {
    const std::string name = path.substr(0, path.size() - 1);
    note(path, folder.files.contains(name) ? "is a folder, and also a file" : WhyNoPath(name));
  }
  for (const auto& [path, target] : folder.links) {
    note(path, WhyNoPath(path));
    if (folder.modes.contains(path) || folder.modes.contains(path + "/"))
      note(path, "is a link, and also a file or a folder");
    if (target.empty() || target.size() > kPathBytesMax || !IsUtf8(target) ||
        absl::StrContains(target, '\0'))
      note(path, "is a link to what is no path");
  }
  return faults;
}

absl::Status RefuseFaults(absl::string_view heading, const std::vector<std::string>& faults) {
  if (faults.empty()) return absl::OkStatus();
  std::string text = absl::StrCat(heading, ":");
  for (size_t i = 0; i < std::min(faults.size(), kFaultsShownMax); ++i)
    absl::StrAppend(&text, "\n  ", faults[i]);
  if (faults.size() > kFaultsShownMax)
    absl::StrAppend(&text, "\n  and ", FormatCount(faults.size() - kFaultsShownMax), " more");
  return absl::FailedPreconditionError(text);
}

absl::Status CheckFolderSize(absl::string_view what, size_t file_count, uint64_t bytes) {
  if (file_count <= kFolderFilesMax && bytes <= kFolderBytesMax) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat(Quote(what), " holds more than the ", FormatCount(kFolderFilesMax), " files or ",
                   FormatBytes(kFolderBytesMax), " that a folder may have"));
}

std::string WhyNoFolderPrefix(const std::string& prefix) {
  if (std::string why = base::WhyNoValue(prefix); !why.empty()) return why;
  if (prefix.back() == '/' || prefix.back() == ':') return "";
  return absl::StrCat("it must end in \"/\" or \":\", as ", Quote(prefix + "/"), " does");
}

}  // namespace slipstream::cli
