// What a caller may say of itself as an edge: it speaks only for the prefixes of its grants.

#ifndef SLIPSTREAM_NODE_EDGE_EDGE_GRANTS_H_
#define SLIPSTREAM_NODE_EDGE_EDGE_GRANTS_H_

#include "absl/status/status.h"
#include "node/service/access.h"
#include "proto/slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Takes the mirrors out of `request` that the caller could not run, and leaves only their
// prefixes. PERMISSION_DENIED (ACCESS_DENIED) if it could run none at all. Thread-safe.
absl::Status LimitToGrants(Role role, const Grants& grants, v1::CheckInRequest& request);

// Takes the output of checks out of each rollout whose prefix the caller may not write.
void ConcealOutput(Role role, const Grants& grants, v1::ListRolloutsResponse& response);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_EDGE_GRANTS_H_
