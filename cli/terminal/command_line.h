// CommandLine: from the words of the command line to a command that runs and an exit code.
//
// Commands register themselves; this knows the flags that all of them share, the help, and how an
// error is told.
#ifndef SLIPSTREAM_CLI_TERMINAL_COMMAND_LINE_H_
#define SLIPSTREAM_CLI_TERMINAL_COMMAND_LINE_H_

#include <functional>
#include <istream>
#include <ostream>
#include <string>
#include <vector>

#include "CLI/App.hpp"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/terminal/command_spec.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/help.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

inline constexpr absl::string_view kEndpointDefault = "127.0.0.1:7400";
inline constexpr absl::string_view kEndpointVariable = "SLIPCTL_ENDPOINT";
inline constexpr absl::string_view kTlsDirectoryVariable = "SLIPCTL_TLS_DIR";

using Command = std::function<absl::StatusOr<ExitCode>(Session&)>;

struct Streams {
  std::istream& in;
  std::ostream& out;
  std::ostream& error;
  Colors colors = Colors::kOff;  // Of `out`.
};

// Not thread-safe.
class CommandLine {
 public:
  // Notes the environment of this moment, for Session::environment.
  CommandLine();
  CommandLine(const CommandLine&) = delete;
  CommandLine& operator=(const CommandLine&) = delete;

  // Adds a command that does `run`. The command's own arguments are added to what is returned,
  // which this object owns; their targets must outlive it.
  CLI::App& Add(const CommandSpec& spec, Command run);
  // Adds a command whose first argument names an action, as "save" in `slipctl snapshot save`.
  CLI::App& AddWithActions(const CommandSpec& spec);
  // Adds an action to such a command, in the way in which Add adds a command.
  CLI::App& AddAction(CLI::App& command, const CommandSpec& spec, Command run);

  // Parses `arguments` (without the program's name) and runs the command that they name. Each error
  // is written once, to `streams.error`.
  ExitCode Run(const std::vector<std::string>& arguments, const Streams& streams);

 private:
  struct Entry {
    CommandSpec spec;
    Command run;
    CLI::App* app = nullptr;
  };

  using Words = std::vector<std::string>;

  CLI::App& AddTo(CLI::App& parent, const CommandSpec& spec, Command run);
  // Returns the first word from `begin` on that is neither a flag nor the value of one. The flags
  // are those of all commands, and those of the actions of `command`, which may be null.
  Words::iterator SkipFlags(Words::iterator begin, Words::iterator end,
                            const CLI::App* command) const;
  // Moves the action in `words` up to its command, so that its flags may stand before it.
  void MoveActionUp(Words& words) const;
  // Moves what is behind "--" from `words` to `tail_`, if they name a command that has a tail.
  void CutTail(std::vector<std::string>& words);
  ExitCode RunChosen(const Streams& streams);
  absl::StatusOr<ExitCode> RunEntry(const Entry& entry, const Streams& streams);
  // Returns the action that was parsed, or else the command; null if none was.
  const Entry* Chosen() const;
  std::string HelpForChosen() const;
  // Returns what is wrong with a command line that CLI11 refused with `error`.
  std::string ExplainParseError(const CLI::ParseError& error) const;
  std::string ExplainUnexpected(const std::string& word) const;
  std::string ExplainUnexpectedArgument(const std::string& word, const Entry& entry) const;
  ExitCode ReportUsage(absl::string_view message, const Streams& streams) const;

  const std::vector<std::string> environment_;
  CLI::App app_;
  std::vector<Entry> entries_;  // In the order of the help; actions follow their command.
  std::string endpoint_text_;
  std::string tls_directory_;
  std::string timeout_text_;
  std::string format_text_;
  std::vector<std::string> tail_;
  Words given_;  // What messages may repeat: the arguments, and the variable for the endpoints.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_COMMAND_LINE_H_
