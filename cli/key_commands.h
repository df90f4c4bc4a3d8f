// put, get, delete, incr and touch: a key and its value; and delete of many keys.
#ifndef SLIPSTREAM_CLI_KEY_COMMANDS_H_
#define SLIPSTREAM_CLI_KEY_COMMANDS_H_

#include <memory>
#include <optional>
#include <string>

#include "CLI/App.hpp"
#include "absl/status/statusor.h"
#include "cli/client/client.h"
#include "cli/consistency_flags.h"
#include "cli/range_flags.h"
#include "cli/snapshot_flag.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class KeyCommands {
 public:
  // Adds the commands to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  void RegisterPut(CommandLine& line);
  void RegisterDelete(CommandLine& line);
  void RegisterIncrement(CommandLine& line);
  void RegisterTouch(CommandLine& line);

  absl::StatusOr<ExitCode> Put(Session& session) const;
  absl::StatusOr<ExitCode> Get(Session& session) const;
  absl::StatusOr<ExitCode> Delete(Session& session) const;
  absl::StatusOr<ExitCode> DeleteMany(Session& session) const;
  absl::StatusOr<ExitCode> Increment(Session& session) const;
  absl::StatusOr<ExitCode> Touch(Session& session) const;
  // Returns a client for calls about one key.
  absl::StatusOr<std::unique_ptr<Client>> Connect(const Session& session) const;
  // Reads the key at a node, or in the snapshot; nothing if it is not there.
  absl::StatusOr<std::optional<v1::GetResponse>> Read(const Session& session) const;
  absl::StatusOr<std::string> ReadValue(Session& session) const;
  // Returns whether --if-absent or --if-version was given, and if so adds it to `request`.
  absl::StatusOr<bool> AddPrecondition(v1::TransactRequest& request) const;

  std::string key_;
  std::string value_;
  std::string value_file_;
  // An empty value is a value, so what was given is asked of the options.
  const CLI::Option* value_option_ = nullptr;
  const CLI::Option* value_file_option_ = nullptr;
  bool if_absent_ = false;
  std::string if_version_;
  std::string ttl_text_;
  std::string by_text_ = "1";
  const CLI::Option* delete_key_option_ = nullptr;
  RangeFlags delete_range_;
  bool sessions_ = false;
  bool yes_ = false;
  ConsistencyFlags consistency_;
  SnapshotFlag snapshot_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_KEY_COMMANDS_H_
