// How much of a node's disk is free for its clients. The engine keeps a reserve for deletes,
// compaction and collection, so the file system's own figure would promise too much.
#ifndef SLIPSTREAM_NODE_THREADS_DISK_SPACE_H_
#define SLIPSTREAM_NODE_THREADS_DISK_SPACE_H_

#include <cstdint>
#include <string>

#include "absl/types/optional.h"
#include "gossip/marks/troubles.h"
#include "node/replica/replica.h"

namespace slipstream::node {

struct DiskSpace {
  bool is_nearly_full() const { return gossip::IsNearlyFull(free_bytes, disk_bytes); }

  uint64_t free_bytes = 0;  // Without the reserve.
  uint64_t disk_bytes = 0;
};

// Returns none if the system does not say. `data_directory` is that of `replica`. Thread-safe.
absl::optional<DiskSpace> FindDiskSpace(Replica& replica, const std::string& data_directory);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_DISK_SPACE_H_
