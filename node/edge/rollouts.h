// How the reports of hosts travel with an edge's check-in, and what a node makes of them. All
// functions are pure.
#ifndef SLIPSTREAM_NODE_EDGE_ROLLOUTS_H_
#define SLIPSTREAM_NODE_EDGE_ROLLOUTS_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Adds those of `hosts` whose prefixes the edge downloads, and shortens them until `report` has at
// most kEdgeReportBytesMax.
void AddFolders(std::vector<v1::FolderHost> hosts, v1::EdgeReport& report);

// A node's manifest of one prefix.
struct PresentVersion {
  std::string id = {};  // Empty if there is none.
  absl::Duration age = {};
};

// Answers a ListRolloutsRequest. `direct` are the hosts that ask a member. Errors as
// `find_version`.
absl::StatusOr<v1::ListRolloutsResponse> JudgeRollouts(
    const std::string& prefix, std::vector<v1::FolderHost> direct,
    absl::Span<const v1::EdgeStatus> edges,
    absl::FunctionRef<absl::StatusOr<PresentVersion>(const std::string&)> find_version);

// Returns "runs" and the like, for metrics and the status page.
std::string HostStateName(v1::HostState state);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_ROLLOUTS_H_
