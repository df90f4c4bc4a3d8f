// KvService.Watch: a Watcher on a stream. docs/watch.md.
#ifndef SLIPSTREAM_NODE_RPC_WATCH_STREAM_H_
#define SLIPSTREAM_NODE_RPC_WATCH_STREAM_H_

#include <cstddef>

#include "grpcpp/server_context.h"
#include "grpcpp/support/server_callback.h"
#include "node/rpc/serving.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {

// Calls of Watch that a node takes.
inline constexpr size_t kWatchersMax = 10'000;

// The result destroys itself when gRPC is done with it; `serving` must outlive it.
grpc::ServerWriteReactor<v1::WatchResponse>* StartWatch(const Serving* serving,
                                                        grpc::CallbackServerContext* context,
                                                        const v1::WatchRequest& request);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_WATCH_STREAM_H_
