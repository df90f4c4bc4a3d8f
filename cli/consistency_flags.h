// ConsistencyFlags: --level, --token-file and --allow-behind; and versions as flags name them.
#ifndef SLIPSTREAM_CLI_CONSISTENCY_FLAGS_H_
#define SLIPSTREAM_CLI_CONSISTENCY_FLAGS_H_

#include <string>

#include "CLI/App.hpp"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/client/consistency.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class ConsistencyFlags {
 public:
  // What a command is about. Only a call about one key can be serial.
  enum class Keys { kOne, kMany };

  // These add flags to `command`, which this object must outlive: both, or --token-file alone.
  void AddToWrite(CLI::App& command, Keys keys) {
    AddBothTo(command, keys, "the node's --write-level");
  }
  void AddToRead(CLI::App& command, Keys keys) { AddBothTo(command, keys, "one"); }
  void AddTokenFileTo(CLI::App& command);
  void AddAllowBehindTo(CLI::App& command);

  bool has_level() const { return !level_text_.empty(); }
  bool has_token_file() const { return !token_path_.empty(); }
  bool allows_behind() const { return allows_behind_; }

  // A usage error for a level that is unknown, or not for `keys`; others as of Consistency::Open.
  absl::StatusOr<Consistency> Open(Keys keys = Keys::kMany) const;

 private:
  void AddBothTo(CLI::App& command, Keys keys, absl::string_view default_level);
  absl::StatusOr<v1::Level> ParseLevel(Keys keys) const;

  std::string level_text_;
  std::string token_path_;
  bool has_behind_flag_ = false;
  bool allows_behind_ = false;
};

// Returns the version that `flag` was given; a usage error if it is none.
absl::StatusOr<v1::Version> ParseVersionFlag(const char* flag, absl::string_view text);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CONSISTENCY_FLAGS_H_
