// A hub whose disk is nearly full refuses the uploads of its edges, so that the rest of its room is
// left to its own clients. The edges keep those writes, and send them again.
#ifndef SLIPSTREAM_NODE_RPC_UPLOAD_ROOM_H_
#define SLIPSTREAM_NODE_RPC_UPLOAD_ROOM_H_

#include "absl/status/status.h"
#include "node/rpc/serving.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {

// RESOURCE_EXHAUSTED (DISK_FULL) if `request` is such an upload. Thread-safe.
absl::Status CheckRoomForUpload(const Serving& serving, const v1::TransactRequest& request);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_UPLOAD_ROOM_H_
