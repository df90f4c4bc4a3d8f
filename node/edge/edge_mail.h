// What an operator has left at the hub for an edge: orders for its stopped mirrors, and a renewed
// certificate. They are ordinary keys: docs/internals/mirrors.md.
#ifndef SLIPSTREAM_NODE_EDGE_EDGE_MAIL_H_
#define SLIPSTREAM_NODE_EDGE_EDGE_MAIL_H_

#include "absl/status/statusor.h"
#include "node/service/service.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Returns the answer to `request`, and may wait for the disk. Errors as Replica::Get. Thread-safe.
absl::StatusOr<v1::CheckInResponse> ReadEdgeMail(const Service& service,
                                                 const v1::CheckInRequest& request);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_EDGE_MAIL_H_
