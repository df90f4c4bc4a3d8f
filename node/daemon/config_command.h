// `slipstreamd config`: prints a configuration file with all options, and checks what a start would
// read. For operators: docs/configuration.md.
#ifndef SLIPSTREAM_NODE_DAEMON_CONFIG_COMMAND_H_
#define SLIPSTREAM_NODE_DAEMON_CONFIG_COMMAND_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace slipstream::node {

// Returns what to print for the words behind `config`, in the `environment` of ParseDaemonFlags:
// always a valid configuration file, but for help. Errors as ParseDaemonFlags.
absl::StatusOr<std::string> RunConfigCommand(const std::vector<std::string>& arguments,
                                             const std::vector<std::string>& environment);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_CONFIG_COMMAND_H_
