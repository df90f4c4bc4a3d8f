#include "gossip/node_check.h"

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/error_reason.h"

namespace slipstream::gossip {

absl::Status CheckCluster(absl::string_view theirs, absl::string_view own) {
  if (theirs == own) return absl::OkStatus();
  std::string what;
  if (theirs.empty()) {
    what = absl::StrCat("it has no cluster name and this node is of the cluster \"", own,
                        "\"; if it belongs here, start it with --cluster-name=", own);
  } else if (own.empty()) {
    what = absl::StrCat("it is of the cluster \"", theirs,
                        "\" and this node has no cluster name; if this one belongs there, start it "
                        "with --cluster-name=",
                        theirs);
  } else {
    what = absl::StrCat("it is of the cluster \"", theirs, "\" and this node of \"", own,
                        "\"; check --peers");
  }
  return base::WithReason(
      absl::FailedPreconditionError(absl::StrCat("nothing is exchanged with it: ", what)),
      base::kReasonClusterForeign);
}

absl::Status CheckClusterId(uint64_t theirs, uint64_t own) {
  if (theirs == own || theirs == 0 || own == 0) return absl::OkStatus();
  return base::WithReason(
      absl::FailedPreconditionError(
          "nothing is exchanged with it: it is a member of another cluster; to move a node, run "
          "`slipctl member start-over` on it, which sets its data aside"),
      base::kReasonClusterForeign);
}

absl::Status ForkError() {
  return base::WithReason(
      absl::FailedPreconditionError(
          "nothing is exchanged with it: the cluster has forked, as an old copy of a data "
          "directory has changed the members by itself; run `slipctl member start-over` on each "
          "node of the side that is the old copy, which sets its data aside"),
      base::kReasonClusterForeign);
}

absl::Status OtherMachineError(absl::string_view endpoint, const NodeSummary& node) {
  return absl::FailedPreconditionError(
      absl::StrCat("the node ", node.name,
                   " has this member's address, but another --node-name or certificate; if it is "
                   "to take the member's place, run `slipctl member replace ",
                   endpoint, " ", endpoint, "`"));
}

absl::Status SharedIdError(absl::string_view endpoint, const NodeSummary& node,
                           absl::string_view other_name, const NodeSummary& other) {
  absl::string_view why =
      "one data directory is a copy of the other, and nothing is exchanged; run `slipctl member "
      "start-over` on the copy, which sets its data aside";
  if (IsSameRun(node, other)) why = "both are one process; name it once in --peers";
  return absl::FailedPreconditionError(absl::StrFormat(
      "%s answers with node id %016x, which %s has: %s", endpoint, node.node_id, other_name, why));
}

}  // namespace slipstream::gossip
