// UnaryCall: a call with one answer, on gRPC's callback API, from its ticket to its end.
#ifndef SLIPSTREAM_NODE_RPC_UNARY_CALL_H_
#define SLIPSTREAM_NODE_RPC_UNARY_CALL_H_

#include <atomic>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "grpcpp/server_context.h"
#include "grpcpp/support/server_callback.h"
#include "node/calls/call_metrics.h"
#include "node/calls/call_traces.h"
#include "node/calls/method.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/callers.h"
#include "node/rpc/grpc_consistency.h"
#include "node/rpc/grpc_served_call.h"
#include "node/rpc/serving.h"
#include "node/threads/call_gate.h"
#include "node/threads/commit_queue.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {

// Destroys itself when gRPC is done with it. Thread-compatible.
class UnaryCall final : public grpc::ServerUnaryReactor, public GrpcServedCall {
 public:
  UnaryCall(const Serving* serving, grpc::CallbackServerContext* context, Method method)
      : GrpcServedCall(serving, context, method),
        serving_(serving),
        consistency_(serving->service, this, &ticket()) {}

  GrpcConsistency& consistency() { return consistency_; }

  // Counts `bytes` that the call holds until its end: see CallGate.
  absl::Status AddBytes(size_t bytes) { return ticket().AddBytes(bytes); }

  // Ends the call; it must not be touched afterwards.
  void FinishWith(const absl::Status& status) {
    consistency_.AddTrailers(status);
    Finish(Conclude(status, Timing::kLatency));
  }

  // Ends the call with `status` when what it speaks of is durable, or with why it will not be.
  void FinishWhenDurable(storage::Lsn lsn, absl::Status status = absl::OkStatus()) {
    serving_->commits->RunWhenDurable(
        lsn, [this, status = std::move(status)](const absl::Status& durable) {
          FinishWith(durable.ok() ? status : durable);
        });
  }

  // Ends a peer's call well when what it speaks of is durable. The peer would wait long for a disk
  // that hangs, and never learn why, so that ends the call too.
  void AnswerPeerWhenDurable(storage::Lsn lsn) {
    serving_->commits->RunWhenDurable(
        lsn, [this](const absl::Status& durable) { FinishWith(durable); },
        CommitQueue::OnHang::kRefuse);
  }

  // Ends the call well with `response`, which gets the token and the level.
  template <typename Response>
  void Succeed(Response& response) {
    consistency_.Tell(response);
    FinishWith(absl::OkStatus());
  }
  // Returns what does so, or ends the call with the error that it is told.
  template <typename Response>
  Then Answer(Response* response) {
    return [this, response](const absl::Status& status) {
      status.ok() ? Succeed(*response) : FinishWith(status);
    };
  }

  // What to pass on to calls that are made for this one; may be empty.
  std::string traceparent() const { return SoundTraceparent(MetadataOf(context(), kTraceparent)); }

  // Whether the client is gone, so that nobody waits for the rest of a long call.
  bool is_cancelled() const { return cancelled_.load(std::memory_order_relaxed); }

  void OnCancel() override { cancelled_.store(true, std::memory_order_relaxed); }
  void OnDone() override { delete this; }
  // Else gRPC hands OnDone to another thread, for each call (an eighth of a unary get's cost). Its
  // default reactor does the same; OnDone here takes no lock, unless the node drains.
  bool InternalInlineable() override { return true; }

 private:
  const Serving* const serving_;
  GrpcConsistency consistency_;
  std::atomic<bool> cancelled_ = false;
};

// Starts a call that holds `request_bytes` of memory: `handle(call)` works on it and sees to it
// that it ends, unless the caller may not make it or the gate refuses it.
template <typename Handle>
grpc::ServerUnaryReactor* StartCall(const Serving& serving, grpc::CallbackServerContext* context,
                                    Method method, size_t request_bytes, Handle handle) {
  auto* const call = new UnaryCall(&serving, context, method);
  const absl::Status status = call->Admit(*serving.gate, request_bytes);
  status.ok() ? handle(call) : call->FinishWith(status);
  return call;
}

// Runs `handle(call)` on a thread of `pool`, or ends the call.
template <typename Handle>
void Continue(WorkerPool& pool, UnaryCall* call, Handle handle) {
  const absl::Status status =
      pool.Submit([call, handle = std::move(handle)]() mutable { handle(call); });
  if (!status.ok()) call->FinishWith(status);
}

// StartCall for a request with a token, and perhaps a level: the call's consistency gets them.
template <typename Request, typename Handle>
grpc::ServerUnaryReactor* StartKeyCall(const Serving& serving, grpc::CallbackServerContext* context,
                                       Method method, const Request& request, size_t request_bytes,
                                       Handle handle) {
  return StartCall(serving, context, method, request_bytes + request.token().size(),
                   [&](UnaryCall* call) {
                     const absl::Status status =
                         call->consistency().ReadRequest(request, UseOf(method), KeysOf(method));
                     status.ok() ? handle(call) : call->FinishWith(status);
                   });
}

// StartCall for what takes longer: `handle(call)` runs on a thread of the worker pool.
template <typename Handle>
grpc::ServerUnaryReactor* StartSlowCall(const Serving& serving,
                                        grpc::CallbackServerContext* context, Method method,
                                        size_t request_bytes, Handle handle) {
  return StartCall(serving, context, method, request_bytes, [&](UnaryCall* call) {
    Continue(serving.WorkersFor(method), call, std::move(handle));
  });
}

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_UNARY_CALL_H_
