// Action: one of the things that a command can do, as "save" in `slipctl snapshot save`, with
// arguments and help of its own. Its file need not include CLI11, which is slow to compile.
#ifndef SLIPSTREAM_CLI_TERMINAL_ACTION_H_
#define SLIPSTREAM_CLI_TERMINAL_ACTION_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/terminal/command_spec.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace CLI {
class App;
}  // namespace CLI

namespace slipstream::cli {

struct ArgumentSpec {
  std::string name;  // "PATH" or "--data-dir".
  std::string type;  // Of a flag with a value: what the help calls that.
  std::string help;  // In lines of at most 72 columns.
};

// Where an action names its arguments. The targets must outlive the command line. Not thread-safe.
class Arguments {
 public:
  explicit Arguments(CLI::App* app) : app_(*app) {}

  // One that must be given, in its place.
  void AddPositional(const ArgumentSpec& spec, std::string* target);
  // A flag with a value, which may not be empty.
  void AddOption(const ArgumentSpec& spec, std::string* target);
  void AddFlag(const ArgumentSpec& spec, bool* target);
  // For flags that several commands share.
  CLI::App& app() { return app_; }

 private:
  CLI::App& app_;
};

// Holds the arguments. Not thread-safe.
class Action {
 public:
  virtual ~Action() = default;

  virtual CommandSpec Describe() const = 0;
  virtual void AddArguments(Arguments& arguments) = 0;
  virtual absl::StatusOr<ExitCode> Run(Session& session) const = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_ACTION_H_
