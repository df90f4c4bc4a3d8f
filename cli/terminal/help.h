// The text of --help.
#ifndef SLIPSTREAM_CLI_TERMINAL_HELP_H_
#define SLIPSTREAM_CLI_TERMINAL_HELP_H_

#include <string>
#include <vector>

#include "CLI/App.hpp"
#include "cli/terminal/command_spec.h"

namespace slipstream::cli {

struct CommandWithHelp {
  const CLI::App* app = nullptr;
  const CommandHelp* help = nullptr;
};

// Returns the help of the program: all commands, shared flags, exit codes.
std::string ProgramHelp(const CLI::App& app, const std::vector<CommandWithHelp>& commands);

// Returns "slipctl put" or "slipctl snapshot save".
std::string FullName(const CLI::App& command);

// Returns "slipctl verify FILE --root HASH [FLAGS]": flags only where they are required.
std::string UsageLine(const CommandWithHelp& described);

// Returns the help of one command: its actions, arguments and flags, and its examples.
std::string CommandHelpText(const CommandWithHelp& command, const CLI::App& program);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_HELP_H_
