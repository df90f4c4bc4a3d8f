// Why a connection failed, in plain words: gRPC's own text buries the cause. A node says it of its
// peers, and slipctl of the nodes. What to do about a cause: cli/report/connection_error.h.
#ifndef SLIPSTREAM_NODE_RPC_CONNECTION_CAUSE_H_
#define SLIPSTREAM_NODE_RPC_CONNECTION_CAUSE_H_

#include "absl/strings/string_view.h"
#include "absl/types/optional.h"

namespace slipstream::node {

// They say what was seen, and leave guesses to hints.
inline constexpr absl::string_view kCauseRefused = "connection refused";
inline constexpr absl::string_view kCauseClosedAtOnce = "connection closed at once";
inline constexpr absl::string_view kCauseLost = "connection lost";
inline constexpr absl::string_view kCauseNoAnswer = "no answer in time";
inline constexpr absl::string_view kCauseNoRoute = "no route to the host";
inline constexpr absl::string_view kCauseNoNetwork = "the network is unreachable";
inline constexpr absl::string_view kCauseUnknownName = "the name is not known";
inline constexpr absl::string_view kCauseNoNode = "something answers there, but no Slipstream node";
inline constexpr absl::string_view kCauseNoTls = "it does not speak TLS";

// Returns the cause that `grpc_message` tells of: one of those above, or the part of the message
// that says why the other side's certificate does not count. Nothing if it tells of none of them.
absl::optional<absl::string_view> FindKnownCause(absl::string_view grpc_message);

// Returns whether `grpc_message` tells of an attempt to connect, not of a connection that stood.
bool IsFailedAttempt(absl::string_view grpc_message);

// Returns the known cause, or else the last clause of the message; never nothing. The result may
// point into `grpc_message`.
absl::string_view CauseOf(absl::string_view grpc_message);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_CONNECTION_CAUSE_H_
