// What the environment and the configuration file say of slipstreamd's options. Which options there
// are, and who is heard before whom: daemon_flags.h. For operators: docs/configuration.md.
#ifndef SLIPSTREAM_NODE_DAEMON_CONFIG_SOURCES_H_
#define SLIPSTREAM_NODE_DAEMON_CONFIG_SOURCES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::node {

// What somebody says of an option.
struct Setting {
  std::string name;    // Of the option, as its flag without the dashes: "data-dir".
  std::string value;   // As its flag takes it.
  std::string origin;  // The flag, the variable or the file; empty: nobody, it is the default.
  int line = 0;        // In the file, from 1; 0: it is in none.
  bool has_several_values = false;  // The file has an array of more than one.
};

// Returns the variable that stands for an option: "SLIPSTREAM_DATA_DIR" for "data-dir".
std::string VariableOf(absl::string_view name);

// Returns the settings among `environment`, which holds each variable as NAME=VALUE. An empty one
// counts as not set. What Kubernetes tells of a Service that is called slipstream is left out.
std::vector<Setting> SettingsOfEnvironment(const std::vector<std::string>& environment);

// Returns the settings of `text`, the content of the TOML file `path`, in their order. Keys may be
// written with - or _. Lists come joined by commas, true and false as on and off.
// INVALID_ARGUMENT, in a line for each fault that begins with "PATH:LINE: ".
absl::StatusOr<std::vector<Setting>> ParseConfigFile(const std::string& text,
                                                     const std::string& path);

// Reads the file at `path`, and returns the same; else the error of the system.
absl::StatusOr<std::vector<Setting>> ReadConfigFile(const std::string& path);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_CONFIG_SOURCES_H_
