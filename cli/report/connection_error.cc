#include "cli/report/connection_error.h"

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

struct KnownCause {
  absl::string_view pattern;
  absl::string_view words;
};

constexpr absl::string_view kRefused = "connection refused";
constexpr absl::string_view kNoAnswer = "no answer in time";
constexpr absl::string_view kNoRoute = "no route to the host";
constexpr absl::string_view kNoNetwork = "the network is unreachable";
constexpr absl::string_view kUnknownName = "the name is not known";
constexpr absl::string_view kNoNode = "something answers there, but no Slipstream node";
constexpr absl::string_view kNoTls = "it does not speak TLS";
constexpr absl::string_view kLost = "connection lost";
constexpr absl::string_view kRefusedCertificate = "it refused the certificate of ";
// What stands before why the node's certificate does not count.
constexpr absl::string_view kUntrusted =
    "Custom verification check failed with error: UNAUTHENTICATED: ";
// gRPC has the same words for the end of a new connection and of one that stood. This is in front
// of them if it was new.
constexpr absl::string_view kFailedAttempt = "failed to connect to all addresses";

// The first that matches counts. The patterns are gRPC's and strerror's.
constexpr KnownCause kKnownCauses[] = {
    {"Connection refused", kRefused},
    {"DNS resolution failed", kUnknownName},
    {"Deadline Exceeded", kNoAnswer},
    {"keepalive watchdog timeout", kNoAnswer},
    {"timed out", kNoAnswer},
    {"Timeout occurred", kNoAnswer},
    {"FD Shutdown", kNoAnswer},
    {"No route to host", kNoRoute},
    {"Network is unreachable", kNoNetwork},
    {"Connection reset by peer", kLost},
    {"Socket closed", kLost},
    {"Broken pipe", kLost},
    {"Failed parsing HTTP/2", kNoNode},
    {"wrong version number", kNoTls},
};

absl::optional<std::string> FindKnownCause(absl::string_view grpc_message) {
  const size_t untrusted = grpc_message.find(kUntrusted);
  if (untrusted != absl::string_view::npos) {
    return Escape(grpc_message.substr(untrusted + kUntrusted.size()));
  }
  for (const KnownCause& known : kKnownCauses) {
    if (!absl::StrContains(grpc_message, known.pattern)) continue;
    const bool never_stood =
        known.words == kLost && absl::StrContains(grpc_message, kFailedAttempt);
    return std::string(never_stood ? kClosedAtOnce : known.words);
  }
  return absl::nullopt;
}

// Returns the last clause of "a: b: c", without its full stop.
absl::string_view LastClause(absl::string_view message) {
  const size_t separator = message.rfind(": ");
  if (separator != absl::string_view::npos) message.remove_prefix(separator + 2);
  message = absl::StripAsciiWhitespace(message);
  if (absl::EndsWith(message, ".")) message.remove_suffix(1);
  return message;
}

absl::string_view HintFor(absl::string_view cause) {
  if (cause == kNeedsTls) return "say where it is: --tls-dir or SLIPCTL_TLS_DIR";
  if (cause == kNoTls) return "leave out --tls-dir, and SLIPCTL_TLS_DIR";
  if (absl::StartsWith(cause, kRefusedCertificate)) return "the node's log tells why";
  if (absl::StrContains(cause, "certificate is for ")) {
    return "use a name that it has, or make the node one for this name: slipctl cert node "
           "--replace";
  }
  if (absl::StrContains(cause, "another authority")) {
    return "is --tls-dir of the same cluster as the node?";
  }
  if (absl::StrContains(cause, "certificate")) {
    return "slipctl cert show tells whose certificates are in a directory, and until when";
  }
  if (cause == kRefused) return "is slipstreamd running there? Start one here with: slipstreamd";
  if (cause == kUnknownName) return "check the spelling in --endpoint or SLIPCTL_ENDPOINT";
  if (cause == kClosedAtOnce) {
    return "the node has just ended, or has no room for more connections, as its log tells; or it "
           "is no Slipstream node";
  }
  if (cause == kNoNode) {
    return "is the port right? slipstreamd names its own when it starts, 7400 if not told "
           "otherwise";
  }
  return "check --endpoint or SLIPCTL_ENDPOINT, and the network";
}

}  // namespace

std::string RefusedCertificate(absl::string_view identity) {
  return absl::StrCat(kRefusedCertificate, identity);
}

std::string ExplainConnectionFailure(absl::string_view grpc_message) {
  if (const auto known = FindKnownCause(grpc_message); known.has_value()) return *known;
  const absl::string_view clause = LastClause(grpc_message);
  return clause.empty() ? "the connection failed" : Escape(clause);
}

bool HasKnownCause(absl::string_view grpc_message) {
  return FindKnownCause(grpc_message).has_value();
}

absl::string_view AdviceForMember(absl::string_view cause, bool has_answered) {
  if (cause == kNoTls) return "Give --tls-dir to all members, or to none.";
  if (absl::StrContains(cause, "certificate")) return "Run slipctl cert show on both.";
  if (cause == kClosedAtOnce) {
    return "Start it if it is down. If it runs, look in its log for refused connections, and "
           "compare --tls-dir on both.";
  }
  if (!has_answered) return "Start it, or correct its address in --peers.";
  if (cause == kNoAnswer || cause == kNoRoute || cause == kNoNetwork) {
    return "Start it if it is down, or else check the network; it catches up by itself.";
  }
  return "Start it again; it catches up by itself.";
}

absl::Status UnreachableError(const std::vector<FailedEndpoint>& failed) {
  const absl::string_view hint = HintFor(failed.front().cause);
  if (failed.size() == 1) {
    return absl::UnavailableError(absl::StrCat("cannot reach ", failed.front().endpoint, ": ",
                                               failed.front().cause, "\nhint: ", hint));
  }
  const std::string list =
      absl::StrJoin(failed, "; ", [](std::string* out, const FailedEndpoint& one) {
        absl::StrAppend(out, one.endpoint, ": ", one.cause);
      });
  return absl::UnavailableError(
      absl::StrCat("cannot reach any of ", failed.size(), " endpoints: ", list, "\nhint: ", hint));
}

}  // namespace slipstream::cli
