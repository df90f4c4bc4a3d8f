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

std::set<std::string> PathsOf(const Files& files) {
  std::set<std::string> paths = {kTopPath};
  for (const auto& [path, content] : files) {
    paths.insert(path);
    for (size_t end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1))
      paths.insert(path.substr(0, end + 1));
  }
  return paths;
}

FileMode ReadingBitsOf(const std::string& path) { return absl::EndsWith(path, "/") ? 0011 : 0044; }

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
