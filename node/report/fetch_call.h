// The call FetchSnapshot: pins a moment of the node's data, and sends its files as the client asks
// for them. It writes nothing, and leaves all verifying to the client.
#ifndef SLIPSTREAM_NODE_REPORT_FETCH_CALL_H_
#define SLIPSTREAM_NODE_REPORT_FETCH_CALL_H_

#include <atomic>

#include "grpcpp/server_context.h"
#include "grpcpp/support/server_callback.h"
#include "node/rpc/serving.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Calls that hold a pin at a time; each may keep the space of a whole log. The second is for a
// client that comes back before the node has found its broken connection.
inline constexpr int kFetchesMax = 2;

using FetchReactor = grpc::ServerBidiReactor<v1::FetchSnapshotRequest, v1::FetchSnapshotResponse>;

// `pin_count` counts the pins of all such calls. It and `serving` must outlive the call.
FetchReactor* StartFetch(const Serving* serving, grpc::CallbackServerContext* context,
                         std::atomic<int>* pin_count);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPORT_FETCH_CALL_H_
