// user: makes and withdraws the passwords of Redis clients, in a file that each node gets.
#ifndef SLIPSTREAM_CLI_REDIS_USER_COMMAND_H_
#define SLIPSTREAM_CLI_REDIS_USER_COMMAND_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/terminal/command_line.h"
#include "node/redis/format/users.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class UserCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  void RegisterAdd(CommandLine& line, CLI::App& user);
  void AddFileFlag(CLI::App& action);

  absl::StatusOr<ExitCode> Add(Session& session) const;
  absl::StatusOr<ExitCode> Rotate(Session& session) const;
  absl::StatusOr<ExitCode> Remove(Session& session) const;
  absl::StatusOr<ExitCode> List(Session& session) const;

  absl::StatusOr<node::Identity> ParseIdentity() const;
  // Returns the places of the name's passwords, the older first.
  std::vector<size_t> Find(const node::redis::Users& users) const;
  // Draws a password for the last of `users`, saves them, and prints it.
  absl::StatusOr<ExitCode> GivePassword(node::redis::Users users, Session& session) const;
  absl::Status Save(const node::redis::Users& users, Session& session) const;

  std::string name_;
  std::string path_;
  std::string role_;
  std::vector<std::string> read_prefixes_;
  std::vector<std::string> write_prefixes_;
  bool scripts_ = false;
  bool old_password_ = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_USER_COMMAND_H_
