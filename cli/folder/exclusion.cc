#include "cli/folder/exclusion.h"

#include <fnmatch.h>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"

namespace slipstream::cli {
namespace {

constexpr char kAnyFolders[] = "**";

bool PartsMatch(absl::Span<const std::string> parts, absl::Span<const std::string> names) {
  if (parts.empty() || names.empty()) return parts.empty() && names.empty();
  if (parts[0] != kAnyFolders) {
    return ::fnmatch(parts[0].c_str(), names[0].c_str(), 0) == 0 &&
           PartsMatch(parts.subspan(1), names.subspan(1));
  }
  return parts.size() == 1 || PartsMatch(parts.subspan(1), names) ||
         PartsMatch(parts, names.subspan(1));
}

}  // namespace

Exclusion::Exclusion(absl::string_view pattern) {
  absl::ConsumeSuffix(&pattern, "\r");
  while (absl::EndsWith(pattern, " ") && !absl::EndsWith(pattern, "\\ ")) pattern.remove_suffix(1);
  needs_folder_ = absl::ConsumeSuffix(&pattern, "/");
  if (pattern.empty()) return;
  if (!absl::StrContains(pattern, '/')) parts_.push_back(kAnyFolders);
  for (const absl::string_view part : absl::StrSplit(pattern, '/', absl::SkipEmpty())) {
    if (part != ".") parts_.emplace_back(part);
  }
}

bool Exclusion::Matches(absl::string_view path) const {
  if (!absl::ConsumeSuffix(&path, "/") && needs_folder_) return false;
  const std::vector<std::string> names = absl::StrSplit(path, '/');
  return PartsMatch(parts_, names);
}

}  // namespace slipstream::cli
