// --download, --upload and --sessions, of the commands that set up an edge.
#ifndef SLIPSTREAM_CLI_MIRROR_PREFIX_FLAGS_H_
#define SLIPSTREAM_CLI_MIRROR_PREFIX_FLAGS_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/terminal/command_line.h"
#include "node/mirror/state/prefixes.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class PrefixFlags {
 public:
  // This object must outlive `command`.
  void AddTo(CLI::App& command);

  bool empty() const { return given_.empty(); }
  bool covers_sessions() const { return covers_sessions_; }
  // A usage error unless one edge may have all of them.
  absl::StatusOr<std::vector<node::MirroredPrefix>> Parse() const;

 private:
  std::vector<std::pair<node::MirrorDirection, std::string>> given_;
  bool covers_sessions_ = false;
};

// Returns the flags of slipstreamd with which an edge mirrors `prefixes`.
std::string EdgeFlagsFor(const std::vector<node::MirroredPrefix>& prefixes);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_PREFIX_FLAGS_H_
