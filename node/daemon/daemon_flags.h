// The options of slipstreamd: every flag, its default and its help, and what they hold at a start.
// What that means, and within which bounds: daemon_options.h.
//
// One declaration in daemon_flags.cc makes an option. The environment variable and the key of the
// configuration file that stand for it are named after the flag. The flag counts before the
// variable, that before the file, and that before the default.
#ifndef SLIPSTREAM_NODE_DAEMON_DAEMON_FLAGS_H_
#define SLIPSTREAM_NODE_DAEMON_DAEMON_FLAGS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "node/daemon/daemon_options.h"
#include "node/daemon/given_settings.h"

namespace slipstream::node {

struct ParsedFlags {
  absl::optional<std::string> text;  // Asked for by --help or --version: print it and leave.
  // The rest only if there is no text.
  DaemonOptions options;
  std::vector<DescribedSetting> settings;  // What is in force, in the order of the help.
  std::vector<std::string> warnings;       // Variables that look like options and are none.
};

// Reads the words after the program's name, the variables of `environment`, each NAME=VALUE, and
// the file that one of them names. INVALID_ARGUMENT, in a line for each fault that says where it
// is, what is there and what may be there; or the error of the system if the file cannot be read.
// May block on a look-up of the name to listen on.
absl::StatusOr<ParsedFlags> ParseDaemonFlags(const std::vector<std::string>& arguments,
                                             const std::vector<std::string>& environment = {});

// Returns the options with their defaults; empty where the default depends on the machine.
std::vector<DescribedSetting> DefaultSettings();

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_DAEMON_FLAGS_H_
