// How pushes are served, singly and on a stream. They stay bytes, as a parsed message would cost an
// object for each record. The stream's other end: push_streams.h.
#ifndef SLIPSTREAM_NODE_PEER_INCOMING_PUSHES_H_
#define SLIPSTREAM_NODE_PEER_INCOMING_PUSHES_H_

#include "grpcpp/server_context.h"
#include "grpcpp/support/byte_buffer.h"
#include "grpcpp/support/server_callback.h"
#include "node/rpc/serving.h"

namespace slipstream::node {

// Serves PushRecords. `serving` must outlive the call.
grpc::ServerUnaryReactor* ServePush(const Serving* serving, grpc::CallbackServerContext* context,
                                    const grpc::ByteBuffer* request, grpc::ByteBuffer* response);

using PushStreamReactor = grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>;

// Serves PushStream. Each push is admitted and counted as a call of PushRecords. So an idle stream
// holds no place at the gate, and none outlives its caller's certificate.
PushStreamReactor* ServePushStream(const Serving* serving, grpc::CallbackServerContext* context);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_INCOMING_PUSHES_H_
