#include "cli/folder/links.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace slipstream::cli {
namespace {

constexpr size_t kHopsMax = 40;  // As Linux has it.

using Names = std::vector<std::string>;

Names NamesOf(const std::string& path) { return absl::StrSplit(path, '/', absl::SkipEmpty()); }

bool StaysWithin(const std::string& link, const Links& links, const Names& top) {
  Names place = top;
  Names ahead = NamesOf(link);  // The next one is last.
  std::reverse(ahead.begin(), ahead.end());
  for (size_t hop_count = 0; !ahead.empty();) {
    const std::string name = std::move(ahead.back());
    ahead.pop_back();
    if (name == ".." && !place.empty()) place.pop_back();
    if (name == "." || name == "..") continue;
    // Any other name outside may be a link of the host's.
    if (place.size() < top.size() && name != top[place.size()]) return false;
    place.push_back(name);
    if (place.size() <= top.size()) continue;
    const auto next = links.find(
        absl::StrJoin(place.begin() + static_cast<std::ptrdiff_t>(top.size()), place.end(), "/"));
    if (next == links.end()) continue;
    if (++hop_count > kHopsMax) return false;
    place.resize(absl::StartsWith(next->second, "/") ? 0 : place.size() - 1);
    const Names target = NamesOf(next->second);
    ahead.insert(ahead.end(), target.rbegin(), target.rend());
  }
  return place.size() >= top.size();
}

}  // namespace

std::set<std::string> FindOutsideLinks(const Links& links, const std::string& top) {
  const Names names = NamesOf(top);
  std::set<std::string> outside;
  for (const auto& [path, target] : links) {
    if (!StaysWithin(path, links, names)) outside.insert(path);
  }
  return outside;
}

}  // namespace slipstream::cli
