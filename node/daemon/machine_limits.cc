#include "node/daemon/machine_limits.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <utility>
#include <vector>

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

// Returns the directories of this process's groups for `controller`, each up to the root of its
// hierarchy. In a container that is often the only one to be seen, whatever the path.
std::vector<std::string> GroupDirectories(absl::string_view controller, ReadText read) {
  std::vector<std::string> directories;
  const std::string groups = read("/proc/self/cgroup").value_or("");
  for (const absl::string_view line : absl::StrSplit(groups, '\n', absl::SkipEmpty())) {
    // "0::PATH" in version 2, "NUMBER:CONTROLLER,...:PATH" in version 1.
    const std::vector<absl::string_view> parts = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (parts.size() != 3) continue;
    const std::vector<absl::string_view> controllers = absl::StrSplit(parts[1], ',');
    if (parts[1].empty()) {
      directories.emplace_back(kMountPoint);
    } else if (std::find(controllers.begin(), controllers.end(), controller) != controllers.end()) {
      directories.push_back(absl::StrCat(kMountPoint, "/", controller));
    } else {
      continue;
    }
    for (const absl::string_view name : absl::StrSplit(parts[2], '/', absl::SkipEmpty()))
      directories.push_back(absl::StrCat(directories.back(), "/", name));
  }
  return directories;
}

// "max" and "-1", which stand for no limit, are none.
absl::optional<uint64_t> LimitNumberOf(absl::string_view text) {
  uint64_t number = 0;
  return absl::SimpleAtoi(text, &number) ? absl::make_optional(number) : absl::nullopt;
}

void LowerTo(uint64_t number, absl::optional<uint64_t>& limit) {
  limit = std::min(limit.value_or(number), number);
}

}  // namespace

absl::optional<uint64_t> CgroupMemoryLimit(ReadText read) {
  absl::optional<uint64_t> limit;
  for (const std::string& directory : GroupDirectories("memory", read)) {
    // Beyond memory.high the kernel lets the process do little but give memory back.
    for (const char* const name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
      if (const auto bytes = LimitNumberOf(read(directory + name).value_or("")))
        LowerTo(*bytes, limit);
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

absl::optional<uint64_t> CgroupCoreLimit(ReadText read) {
  absl::optional<uint64_t> limit;
  for (const std::string& directory : GroupDirectories("cpu", read)) {
    // Version 2 has both numbers in one file.
    const std::pair<std::string, std::string> both =
        absl::StrSplit(read(directory + "/cpu.max").value_or(""), ' ');
    const auto quota = LimitNumberOf(read(directory + "/cpu.cfs_quota_us").value_or(both.first));
    const auto period = LimitNumberOf(read(directory + "/cpu.cfs_period_us").value_or(both.second));
    if (quota.has_value() && period.value_or(0) > 0)
      LowerTo((*quota + *period - 1) / *period, limit);
  }
  return limit;
}

uint64_t CoresForThisProcess() {
  cpu_set_t cores;
  // It fails where the machine has more cores than the set holds.
  const uint64_t count =
      sched_getaffinity(0, sizeof(cores), &cores) == 0 ? CPU_COUNT(&cores) : CPU_SETSIZE;
  return std::min(count, CgroupCoreLimit(ReadFile).value_or(count));
}

}  // namespace slipstream::node
