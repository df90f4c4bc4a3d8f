#include "cli/report/connection_error.h"

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "base/old_programs.h"
#include "cli/terminal/text.h"
#include "gossip/marks/disk_state.h"
#include "node/rpc/connection_cause.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kRefusedCertificate = "it refused the certificate of ";

absl::string_view HintFor(const FailedEndpoint& failed) {
  const absl::string_view cause = failed.cause;
  const bool is_socket = absl::StartsWith(failed.endpoint, "unix:");
  if (is_socket && cause == "Permission denied") return "join the socket's group, or be root";
  if (cause == kNeedsTls) return "say where it is: --tls-dir or SLIPCTL_TLS_DIR";
  if (cause == node::kCauseNoTls) return "leave out --tls-dir, and SLIPCTL_TLS_DIR";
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
  if (cause == node::kCauseRefused || (is_socket && cause == "No such file or directory"))
    return "is slipstreamd running there? See systemctl status slipstream, or run slipstreamd";
  if (cause == node::kCauseUnknownName)
    return "check the spelling in --endpoint or SLIPCTL_ENDPOINT";
  if (cause == kClosedAtOnce) {
    return "the node has just ended, or has no room for more connections, as its log tells; or it "
           "is no Slipstream node";
  }
  if (cause == node::kCauseNoNode) {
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
  // A node reports a peer's error with its reason in brackets, and with its quotes escaped.
  const std::string message = absl::StrReplaceAll(
      grpc_message.substr(0, grpc_message.find(" [slipstream.")), {{"\\'", "'"}});
  return Escape(node::CauseOf(message));
}

bool HasKnownCause(absl::string_view grpc_message) {
  return node::FindKnownCause(grpc_message).has_value();
}

std::string AdviceForMember(absl::string_view cause, bool has_answered,
                            absl::string_view member_name) {
  if (cause == gossip::DiskHangsError().message()) return "It catches up when that works again.";
  if (cause == node::kCauseNoTls) return "Give --tls-dir to all members, or to none.";
  if (absl::StrContains(cause, base::kHowToUpgrade))
    return "Until then nothing is exchanged with it.";
  if (absl::StrContains(cause, "certificate"))
    return "Run slipctl cert show on both, and compare their clocks.";
  if (cause == kClosedAtOnce) {
    return "Start it if it is down. If it runs, look in its log for refused connections, and "
           "compare --tls-dir on both.";
  }
  if (!has_answered && member_name.empty()) return "Start it, or correct its address in --peers.";
  if (!has_answered) {
    return absl::StrCat("Start it, or if it has moved, run slipctl member replace ",
                        Escape(member_name), " ADDRESS.");
  }
  if (cause == node::kCauseNoAnswer || cause == node::kCauseNoRoute ||
      cause == node::kCauseNoNetwork) {
    return "Start it if it is down, or else check the network; it catches up by itself.";
  }
  return "Start it again; it catches up by itself.";
}

absl::Status UnreachableError(const std::vector<FailedEndpoint>& failed) {
  const absl::string_view hint = HintFor(failed.front());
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
