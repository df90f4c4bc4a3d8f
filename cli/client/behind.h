// What a command makes of a node that may lack writes. The rules: docs/slipctl.md, "Incomplete
// answers".
#ifndef SLIPSTREAM_CLI_CLIENT_BEHIND_H_
#define SLIPSTREAM_CLI_CLIENT_BEHIND_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

enum class Behind {
  kRefused,      // The command has no --allow-behind.
  kFlagOffered,  // It is not given, so a refusal names it.
  kAllowed,
};

inline constexpr char kAllowBehindHelp[] =
    "Accept a node's own copy, though it may\nlack keys or recent writes";

// For a command that has the flag.
inline Behind BehindOfFlag(bool is_given) {
  return is_given ? Behind::kAllowed : Behind::kFlagOffered;
}

// Returns whether a node has refused a call as it may lack keys or writes.
bool IsRefusalOfLack(const absl::Status& status);

// Returns the error `status` with a last line that names --allow-behind.
absl::Status WithAllowBehindHint(const absl::Status& status);

// Returns what an answer of `endpoint` lacks, in words.
std::string DescribeLack(absl::string_view endpoint, const v1::Incomplete& incomplete);

// Returns the error of a call that cannot use such an answer. It IsRefusalOfLack.
absl::Status LackError(absl::string_view endpoint, const v1::Incomplete& incomplete);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_BEHIND_H_
