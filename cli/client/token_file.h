// The file of --token-file: one token, as a line of text.
#ifndef SLIPSTREAM_CLI_CLIENT_TOKEN_FILE_H_
#define SLIPSTREAM_CLI_CLIENT_TOKEN_FILE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {

// Returns the token in the file; empty if there is no file, or only blanks are in it. Takes what
// editors make of a line: a byte order mark, UTF-16, blanks around it. An error if the file holds
// anything else, or if WriteTokenFile could not replace it.
absl::StatusOr<std::string> OpenTokenFile(const std::string& path);

// Returns the token in a file that is there, without a look at whether it can be replaced.
absl::StatusOr<std::string> ReadTokenFile(const std::string& path);

// Replaces the file, durably. A crash leaves the old token or the new one.
absl::Status WriteTokenFile(const std::string& path, absl::string_view token);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_TOKEN_FILE_H_
