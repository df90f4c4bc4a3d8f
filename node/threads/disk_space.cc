#include "node/threads/disk_space.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

namespace slipstream::node {

absl::optional<DiskSpace> FindDiskSpace(Replica& replica, const std::string& data_directory) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(data_directory, error);
  if (error) return absl::nullopt;
  const uint64_t reserved_bytes =
      std::min<uint64_t>(replica.store().disk().reserved_bytes(), space.available);
  return DiskSpace{.free_bytes = space.available - reserved_bytes, .disk_bytes = space.capacity};
}

}  // namespace slipstream::node
