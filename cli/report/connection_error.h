// What slipctl says of a connection that failed: the cause, and what to do about it.
#ifndef SLIPSTREAM_CLI_REPORT_CONNECTION_ERROR_H_
#define SLIPSTREAM_CLI_REPORT_CONNECTION_ERROR_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "node/rpc/connection_cause.h"

namespace slipstream::cli {

struct FailedEndpoint {
  std::string endpoint;
  std::string cause;
};

// As node::CauseOf, fit for a terminal.
std::string ExplainConnectionFailure(absl::string_view grpc_message);
// Returns whether one of the known causes is in it.
bool HasKnownCause(absl::string_view grpc_message);

// Causes that others give, or look for.
inline constexpr absl::string_view kClosedAtOnce = node::kCauseClosedAtOnce;
inline constexpr absl::string_view kNeedsTls = "it speaks TLS, and no certificate was given";
// `identity` is whose certificate the node was shown, in words.
std::string RefusedCertificate(absl::string_view identity);

// Returns what to do about a member that its peer cannot reach because of `cause`, in sentences.
// `member_name` is its name in the epoch; empty if there is no epoch.
std::string AdviceForMember(absl::string_view cause, bool has_answered,
                            absl::string_view member_name);

// Returns UNAVAILABLE: which endpoints (at least one) could not be reached, each with its cause,
// and, on a line of its own, what to look at first.
absl::Status UnreachableError(const std::vector<FailedEndpoint>& failed);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_CONNECTION_ERROR_H_
