#include "cli/folder/source_folder.h"

#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/folder/exclusion.h"
#include "cli/folder/folder_io.h"
#include "cli/folder/git_lock.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// Returns the rest of `pattern`, from a "/" on, if its front is any path to the folder `top`.
std::optional<std::string> BehindTop(const std::string& pattern, const std::string& top) {
  std::error_code missing;
  // A folder within may be named like the top.
  if (!absl::StrContains(pattern, "../") && std::filesystem::exists(top + "/" + pattern, missing))
    return std::nullopt;
  for (size_t end = pattern.find('/'); end != std::string::npos; end = pattern.find('/', end + 1)) {
    if (std::filesystem::equivalent(pattern.substr(0, end), top, missing))
      return pattern.substr(end);
  }
  return std::nullopt;
}

// Returns that of a folder above `top` in the same repository; empty if there is none.
std::string FindModesAbove(const std::string& top) {
  std::error_code missing;
  std::string found;
  for (std::filesystem::path place = std::filesystem::canonical(top, missing);
       !std::filesystem::exists(place / ".git", missing);) {
    if (!place.has_relative_path()) return "";
    place = place.parent_path();
    if (std::filesystem::exists(place / kModesPath, missing)) found = place / kModesPath;
  }
  return found;
}

}  // namespace

absl::StatusOr<Source> ReadSource(const std::string& top, const std::vector<std::string>& patterns,
                                  const std::vector<std::string>& environment) {
  std::vector<Exclusion> excluded = {Exclusion(".git")};
  for (const std::string& pattern : patterns) {
    excluded.emplace_back(pattern);
    if (const std::optional<std::string> rest = BehindTop(pattern, top))
      excluded.emplace_back(*rest);
  }
  SLIP_RETURN_IF_ERROR(AwaitGit(top, environment));
  SLIP_ASSIGN_OR_RETURN(Folder first, ReadFolder(top, excluded));
  if (const std::string above = FindModesAbove(top);
      !above.empty() && !first.files.contains(kModesPath)) {
    return absl::FailedPreconditionError(absl::StrCat("nothing was changed: ", Escape(above),
                                                      " does not count for ", Escape(top),
                                                      "; give that folder such a file of its own"));
  }
  const std::string digest = DigestOf(first.files);
  first.files.clear();  // The two need not be in memory together.
  // If the reads agree, they show the files as they are now, and so outside of any checkout.
  SLIP_RETURN_IF_ERROR(AwaitGit(top, environment));
  SLIP_ASSIGN_OR_RETURN(Folder second, ReadFolder(top, excluded));
  if (DigestOf(second.files) == digest && second.modes == first.modes &&
      second.links == first.links)
    return SettleModes(std::move(second));
  return absl::FailedPreconditionError(
      absl::StrCat("nothing was changed: another program is writing to ", Escape(top),
                   "; apply again when it has ended, or exclude its files"));
}

}  // namespace slipstream::cli
