// SnapshotFlag: --snapshot, with which a command reads a snapshot in place of a node.
#ifndef SLIPSTREAM_CLI_SNAPSHOT_FLAG_H_
#define SLIPSTREAM_CLI_SNAPSHOT_FLAG_H_

#include <memory>
#include <ostream>
#include <string>

#include "CLI/App.hpp"
#include "absl/status/statusor.h"
#include "cli/consistency_flags.h"
#include "cli/offline/snapshot_keys.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Holds the argument. Not thread-safe.
class SnapshotFlag {
 public:
  // Adds the flag to `command`, which this object must outlive.
  void AddTo(CLI::App& command);

  bool is_given() const { return !path_.empty(); }
  const std::string& path() const { return path_; }

  // Returns the keys that `request` asks for, and warns on `error` if some may be missing. A usage
  // error if `consistency` has a flag; others as of SnapshotKeys::Open.
  absl::StatusOr<std::unique_ptr<SnapshotKeys>> Open(const v1::ListRequest& request,
                                                     const ConsistencyFlags& consistency,
                                                     std::ostream& error,
                                                     KeyOrder order = KeyOrder::kBytes,
                                                     const AlsoWanted& also = nullptr) const;

 private:
  std::string path_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SNAPSHOT_FLAG_H_
