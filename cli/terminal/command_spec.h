// What a command, or an action of one, says of itself: its name, its help, its defaults.
#ifndef SLIPSTREAM_CLI_TERMINAL_COMMAND_SPEC_H_
#define SLIPSTREAM_CLI_TERMINAL_COMMAND_SPEC_H_

#include <string>
#include <vector>

#include "absl/time/time.h"

namespace slipstream::cli {

struct CommandHelp {
  std::string group;                  // Heading of the overview under which a command stands.
  std::string summary;                // One line, no full stop.
  std::string details;                // Further lines; may be empty.
  std::vector<std::string> examples;  // At least two.
  // What the usage line calls the words behind "--". If it is not empty, they are no arguments: the
  // command gets them unread, as Session::tail.
  std::string tail;
};

struct CommandSpec {
  std::string name;
  std::vector<std::string> aliases;  // What other tools call it.
  CommandHelp help;
  absl::Duration timeout = absl::Seconds(2);  // When --timeout is not given.
  bool has_raw_output = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_COMMAND_SPEC_H_
