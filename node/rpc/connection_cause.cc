#include "node/rpc/connection_cause.h"

#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"

namespace slipstream::node {
namespace {

struct KnownCause {
  absl::string_view pattern;
  absl::string_view words;
};

// What stands before why a certificate does not count.
constexpr absl::string_view kUntrusted =
    "Custom verification check failed with error: UNAUTHENTICATED: ";

// The first that matches counts. The patterns are gRPC's and strerror's.
constexpr KnownCause kKnownCauses[] = {
    {"Connection refused", kCauseRefused},
    {"DNS resolution failed", kCauseUnknownName},
    {"Deadline Exceeded", kCauseNoAnswer},
    {"keepalive watchdog timeout", kCauseNoAnswer},
    {"timed out", kCauseNoAnswer},
    {"Timeout occurred", kCauseNoAnswer},
    {"FD Shutdown", kCauseNoAnswer},
    {"tcp handshaker shutdown", kCauseNoAnswer},
    {"No route to host", kCauseNoRoute},
    {"Network is unreachable", kCauseNoNetwork},
    {"Connection reset by peer", kCauseLost},
    {"Socket closed", kCauseLost},
    {"Broken pipe", kCauseLost},
    {"Failed parsing HTTP/2", kCauseNoNode},
    {"Trying to connect an http1.x server", kCauseNoNode},
    {"wrong version number", kCauseNoTls},
};

// Returns the last clause of "a: b: c", without its full stop.
absl::string_view LastClause(absl::string_view message) {
  const size_t separator = message.rfind(": ");
  if (separator != absl::string_view::npos) message.remove_prefix(separator + 2);
  return absl::StripSuffix(absl::StripAsciiWhitespace(message), ".");
}

}  // namespace

absl::optional<absl::string_view> FindKnownCause(absl::string_view grpc_message) {
  const size_t untrusted = grpc_message.find(kUntrusted);
  if (untrusted != absl::string_view::npos) {
    return grpc_message.substr(untrusted + kUntrusted.size());
  }
  for (const KnownCause& known : kKnownCauses) {
    if (!absl::StrContains(grpc_message, known.pattern)) continue;
    // gRPC has the same words for the end of a new connection and of one that stood.
    const bool never_stood = known.words == kCauseLost && IsFailedAttempt(grpc_message);
    return never_stood ? kCauseClosedAtOnce : known.words;
  }
  return absl::nullopt;
}

bool IsFailedAttempt(absl::string_view grpc_message) {
  return absl::StrContains(grpc_message, "failed to connect to all addresses");
}

absl::string_view CauseOf(absl::string_view grpc_message) {
  const absl::string_view cause = FindKnownCause(grpc_message).value_or(LastClause(grpc_message));
  return cause.empty() ? "the connection failed" : cause;
}

}  // namespace slipstream::node
