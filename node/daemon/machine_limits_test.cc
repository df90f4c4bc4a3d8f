#include "node/daemon/machine_limits.h"

#include <cstdint>
#include <map>
#include <string>

#include "absl/types/optional.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using Files = std::map<std::string, std::string>;

absl::optional<uint64_t> LimitIn(const Files& files,
                                 decltype(&CgroupMemoryLimit) limit_of = CgroupMemoryLimit) {
  return limit_of([&files](const std::string& path) -> absl::optional<std::string> {
    const auto file = files.find(path);
    if (file == files.end()) return absl::nullopt;
    return file->second;
  });
}

TEST(CgroupMemoryLimitTest, IsNoneWithoutGroups) {
  EXPECT_EQ(LimitIn({}), absl::nullopt);
  EXPECT_EQ(LimitIn({{"/proc/self/cgroup", "0::/\n"}}), absl::nullopt);
  EXPECT_EQ(LimitIn({{"/proc/self/cgroup", "nonsense\n0::also\n"}}), absl::nullopt);
  EXPECT_EQ(LimitIn({{"/proc/self/cgroup", "0::/\n"}, {"/sys/fs/cgroup/memory.max", "max\n"}}),
            absl::nullopt);
}

TEST(CgroupMemoryLimitTest, IsTheContainersOwn) {
  EXPECT_EQ(
      LimitIn({{"/proc/self/cgroup", "0::/\n"}, {"/sys/fs/cgroup/memory.max", "268435456\n"}}),
      268435456u);
}

TEST(CgroupMemoryLimitTest, IsTheLeastOnTheWayUp) {
  const std::string slice = "/sys/fs/cgroup/system.slice";
  Files files = {{"/proc/self/cgroup", "0::/system.slice/slipstream.service\n"},
                 {slice + "/slipstream.service/memory.max", "max\n"},
                 {slice + "/memory.max", "1073741824\n"}};
  EXPECT_EQ(LimitIn(files), 1073741824u);
  files[slice + "/slipstream.service/memory.max"] = "536870912\n";
  EXPECT_EQ(LimitIn(files), 536870912u);
  files[slice + "/slipstream.service/memory.high"] = "402653184\n";
  EXPECT_EQ(LimitIn(files), 402653184u);
}

TEST(CgroupMemoryLimitTest, KnowsVersionOne) {
  const std::string groups = "12:cpu,cpuacct:/docker/1\n4:memory:/docker/1\n0::/docker/1\n";
  EXPECT_EQ(LimitIn({{"/proc/self/cgroup", groups},
                     {"/sys/fs/cgroup/memory/docker/1/memory.limit_in_bytes", "268435456\n"},
                     {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n"}}),
            268435456u);
  // In the container its group is the hierarchy's root, though the path is still the host's.
  EXPECT_EQ(LimitIn({{"/proc/self/cgroup", groups},
                     {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "134217728\n"}}),
            134217728u);
}

TEST(CgroupCoreLimitTest, IsTheLeastQuotaRoundedUp) {
  Files files = {{"/proc/self/cgroup", "0::/pod/1\n"},
                 {"/sys/fs/cgroup/pod/1/cpu.max", "max 100000\n"}};
  EXPECT_EQ(LimitIn(files, CgroupCoreLimit), absl::nullopt);
  files["/sys/fs/cgroup/pod/1/cpu.max"] = "800000 100000\n";
  EXPECT_EQ(LimitIn(files, CgroupCoreLimit), 8u);
  files["/sys/fs/cgroup/pod/cpu.max"] = "125000 50000\n";
  EXPECT_EQ(LimitIn(files, CgroupCoreLimit), 3u);
}

TEST(CgroupCoreLimitTest, KnowsVersionOne) {
  Files files = {{"/proc/self/cgroup", "12:cpu,cpuacct:/docker/1\n"},
                 {"/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n"},
                 {"/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n"}};
  EXPECT_EQ(LimitIn(files, CgroupCoreLimit), absl::nullopt);
  files["/sys/fs/cgroup/cpu/cpu.cfs_quota_us"] = "400000\n";
  EXPECT_EQ(LimitIn(files, CgroupCoreLimit), 4u);
}

TEST(MemoryForThisProcessTest, IsSome) { EXPECT_GT(MemoryForThisProcess(), uint64_t{1} << 20); }

}  // namespace
}  // namespace slipstream::node
