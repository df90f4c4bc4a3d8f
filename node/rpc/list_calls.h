// The calls on ranges of keys in byte order: List, Count, Digests and DeleteRange.
#ifndef SLIPSTREAM_NODE_RPC_LIST_CALLS_H_
#define SLIPSTREAM_NODE_RPC_LIST_CALLS_H_

#include "grpcpp/server_context.h"
#include "grpcpp/support/server_callback.h"
#include "node/rpc/serving.h"
#include "node/service/ranges/digest_run.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {

// `serving` must outlive the calls. INVALID_ARGUMENT as the functions of list_request.h.

grpc::ServerWriteReactor<v1::ListResponse>* StartList(const Serving* serving,
                                                      grpc::CallbackServerContext* context,
                                                      const v1::ListRequest& request);

// `response` must live until the call ends.
grpc::ServerUnaryReactor* StartCount(const Serving* serving, grpc::CallbackServerContext* context,
                                     const v1::CountRequest& request, v1::CountResponse* response);
grpc::ServerUnaryReactor* StartDigests(const Serving* serving, DigestPasses* passes,
                                       grpc::CallbackServerContext* context,
                                       const v1::DigestsRequest& request,
                                       v1::DigestsResponse* response);

// Refused wherever a delete would be.
grpc::ServerWriteReactor<v1::DeleteRangeResponse>* StartDeleteRange(
    const Serving* serving, grpc::CallbackServerContext* context,
    const v1::DeleteRangeRequest& request);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_LIST_CALLS_H_
