// GrpcServedCall: a ServedCall that came by gRPC. Its caller is known by its connection.
#ifndef SLIPSTREAM_NODE_RPC_GRPC_SERVED_CALL_H_
#define SLIPSTREAM_NODE_RPC_GRPC_SERVED_CALL_H_

#include <cstddef>

#include "absl/status/status.h"
#include "grpcpp/server_context.h"
#include "grpcpp/support/status.h"
#include "node/calls/served_call.h"
#include "node/rpc/serving.h"
#include "node/threads/callback_threads.h"

namespace slipstream::node {

// Thread-compatible; Recheck is thread-safe.
class GrpcServedCall : public ServedCall {
 public:
  // Both must outlive the call.
  GrpcServedCall(const Serving* serving, grpc::ServerContextBase* context, Method method)
      : ServedCall(serving->records, method), callers_(*serving->callers), context_(*context) {
    MarkIfCallbackThread();
  }

  // Errors as Callers::Identify and ServedCall::Authorize.
  absl::Status Authorize();
  // That, and Enter.
  absl::Status Admit(CallGate& gate, size_t request_bytes = 0);

  // For a step of a stream, which may outlive its certificate and need more than its method did.
  // Errors as Authorize.
  absl::Status Recheck(Access access) const;
  absl::Status Recheck() const { return Recheck(TraitsOf(method()).access); }

  // Returns what to finish the call with.
  grpc::Status Conclude(const absl::Status& status, Timing timing) const;

  // As storage::Caller::is_gone.
  bool is_gone() const { return context_.IsCancelled() || callers_.local()->IsGone(context_); }

  grpc::ServerContextBase& context() const { return context_; }

 private:
  const Callers& callers_;
  grpc::ServerContextBase& context_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_GRPC_SERVED_CALL_H_
