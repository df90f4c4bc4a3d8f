// What an error says of a write: that it was not done, or that nobody knows yet.
#ifndef SLIPSTREAM_CLI_CLIENT_OUTCOME_H_
#define SLIPSTREAM_CLI_CLIENT_OUTCOME_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// For a command that the user is to type: `text` as one word of a shell, and the flags that ask
// `nodes` at `level`.
std::string ShellWord(const std::string& text);
std::string FlagsFor(v1::Level level, const Nodes& nodes);

// Returns whether a node has refused a call before it did anything: for its level or its token, or
// as the node is no member or stale.
bool IsRefusalOfConsistency(const absl::Status& status);

// Returns the first line of the message, and the reason.
std::string DescribeError(const absl::Status& status);

// Returns `status` as the error of a write that was given `version`, and may or may not last.
absl::Status WithUnsettledVersion(absl::Status status, absl::string_view version);
// Returns that version; empty for other errors.
std::string UnsettledVersionOf(const absl::Status& status);

// Adds the command that settles it to such an error, of a write that was asked of `nodes` at
// `level`. Returns any other as it is.
absl::Status WithHowToSettle(const absl::Status& status, v1::Level level, const Nodes& nodes);

// Adds the command that reads `key` to the error of a write whose outcome is not known, and which
// has no version to wait for. Returns any other as it is.
absl::Status WithHowToRead(const absl::Status& status, absl::string_view key, v1::Level level,
                           const Nodes& nodes);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_OUTCOME_H_
