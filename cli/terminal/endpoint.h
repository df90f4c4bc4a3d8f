// The addresses that --endpoint and SLIPCTL_ENDPOINT name.
#ifndef SLIPSTREAM_CLI_TERMINAL_ENDPOINT_H_
#define SLIPSTREAM_CLI_TERMINAL_ENDPOINT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {

// Parses "HOST:PORT,unix:PATH"; an IPv6 host stands in brackets. At least one; repeated ones count
// once. INVALID_ARGUMENT naming the part that is wrong.
absl::StatusOr<std::vector<std::string>> ParseEndpoints(absl::string_view text);

// Returns whether `endpoint` is "unix:PATH", and not a port of a host with that name.
bool IsUnixSocket(absl::string_view endpoint);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_ENDPOINT_H_
