#include "node/daemon/machine_memory.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <fstream>
#include <iterator>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace slipstream::node {
namespace {

constexpr absl::string_view kMountPoint = "/sys/fs/cgroup";

absl::optional<std::string> ReadFile(const std::string& path) {
  std::ifstream file(path);
  if (!file) return absl::nullopt;
  return std::string(std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>());
}

// Lowers `limit` to what the files `name` say, from the group at `path` below `hierarchy` up to the
// hierarchy's root. In a container that is often the only one to be seen, whatever the path.
void LowerAlong(const std::string& hierarchy, absl::string_view path, absl::string_view name,
                ReadText read, absl::optional<uint64_t>& limit) {
  while (true) {
    while (!path.empty() && path.back() == '/') path.remove_suffix(1);
    uint64_t bytes = 0;
    // "max" is no number.
    if (const absl::optional<std::string> text = read(absl::StrCat(hierarchy, path, "/", name));
        text.has_value() && absl::SimpleAtoi(absl::StripAsciiWhitespace(*text), &bytes)) {
      limit = std::min(limit.value_or(bytes), bytes);
    }
    if (path.empty()) return;
    const size_t slash = path.rfind('/');
    path = path.substr(0, slash == absl::string_view::npos ? 0 : slash);
  }
}

}  // namespace

absl::optional<uint64_t> CgroupMemoryLimit(ReadText read) {
  absl::optional<uint64_t> limit;
  const std::string groups = read("/proc/self/cgroup").value_or("");
  for (const absl::string_view line : absl::StrSplit(groups, '\n', absl::SkipEmpty())) {
    // "0::PATH" in version 2, "NUMBER:CONTROLLER,...:PATH" in version 1.
    const std::vector<absl::string_view> parts = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (parts.size() != 3) continue;
    const std::vector<absl::string_view> controllers = absl::StrSplit(parts[1], ',');
    if (parts[1].empty()) {
      // Beyond memory.high the kernel lets the process do little but give memory back.
      for (const absl::string_view name : {"memory.max", "memory.high"}) {
        LowerAlong(std::string(kMountPoint), parts[2], name, read, limit);
      }
    } else if (std::find(controllers.begin(), controllers.end(), "memory") != controllers.end()) {
      LowerAlong(absl::StrCat(kMountPoint, "/memory"), parts[2], "memory.limit_in_bytes", read,
                 limit);
    }
  }
  return limit;
}

uint64_t MemoryForThisProcess() {
  const long page_count = sysconf(_SC_PHYS_PAGES);  // NOLINT(google-runtime-int): POSIX's type.
  const long page_bytes = sysconf(_SC_PAGESIZE);    // NOLINT(google-runtime-int)
  if (page_count <= 0 || page_bytes <= 0) return CgroupMemoryLimit(ReadFile).value_or(0);
  const uint64_t bytes = static_cast<uint64_t>(page_count) * static_cast<uint64_t>(page_bytes);
  // Version 1 says "none" with a number above any machine's.
  return std::min(bytes, CgroupMemoryLimit(ReadFile).value_or(bytes));
}

}  // namespace slipstream::node
