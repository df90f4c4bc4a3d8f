// PagedStream: a call with many responses. Each is made when gRPC has taken the one before, so that
// a slow client costs one of them.
#ifndef SLIPSTREAM_NODE_RPC_PAGED_STREAM_H_
#define SLIPSTREAM_NODE_RPC_PAGED_STREAM_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "grpcpp/server_context.h"
#include "grpcpp/support/server_callback.h"
#include "node/calls/call_metrics.h"
#include "node/calls/method.h"
#include "node/rpc/callers.h"
#include "node/rpc/grpc_consistency.h"
#include "node/rpc/grpc_served_call.h"
#include "node/rpc/serving.h"
#include "node/service/caught_up.h"
#include "node/service/ranges/step_size.h"
#include "node/threads/call_gate.h"
#include "node/threads/client_watch.h"
#include "node/threads/real_clock.h"
#include "storage/entry.h"
#include "storage/options.h"

namespace slipstream::node {

// gRPC and the worker pool call it one after the other, so that only the atomic members are shared.
// Destroys itself when gRPC is done with it.
template <typename Request, typename Response>
class PagedStream : public grpc::ServerWriteReactor<Response>, public WatchedCall {
 public:
  // `serving` must outlive the call.
  PagedStream(const Serving* serving, grpc::CallbackServerContext* context, Method method)
      : serving_(*serving),
        call_(serving, context, method),
        consistency_(serving->service, &call_) {}

  void Start(const Request& request) {
    absl::Status status = call_.Admit(*serving_.gate);
    if (status.ok()) status = serving_.listings->Add(this);
    consistency_.set_allows_behind(request.allow_behind());
    if (status.ok()) status = Prepare(request);
    if (status.ok()) status = consistency_.ReadRequest(request, UseOf(call_.method()));
    if (!status.ok()) return FinishWith(status);
    WhenReady([this](const absl::Status& met) { met.ok() ? MakeNext() : FinishWith(met); });
  }

  void OnWriteDone(bool ok) final {
    sent_at_ns_ = kNothingSent;
    Response().Swap(&response_);  // Clear would keep the memory while the stream waits.
    if (!ok) return FinishWith(absl::CancelledError("the client is gone"));
    if (is_last_) return FinishWith(absl::OkStatus());
    if (const absl::Status status = call_.ticket().HoldBytes(kept_bytes()); !status.ok()) {
      return FinishWith(status);
    }
    MakeNext();
  }

  void OnCancel() final { cancelled_.store(true, std::memory_order_relaxed); }
  void OnDone() final {
    serving_.listings->Remove(this);
    delete this;
  }

  // A response that the client does not take would keep the call open.
  void HandleSilence(absl::Duration now, absl::Duration idle_timeout) final {
    if (now - absl::Nanoseconds(sent_at_ns_.load()) >= idle_timeout) call_.context().TryCancel();
  }

 protected:
  // Checks the request, which is gone afterwards.
  virtual absl::Status Prepare(const Request& request) = 0;
  // Runs `then` when the first response may be made.
  virtual void WhenReady(Then then) { WhenCaughtUp(consistency_, std::move(then)); }
  // Fills the next response, which is empty; looks at `visited_max` entries at most, about.
  virtual absl::StatusOr<CallStep> Make(size_t visited_max, Response& response) = 0;
  // What the stream keeps in memory between two responses.
  virtual size_t kept_bytes() const { return 0; }

  const Serving& serving() const { return serving_; }
  const GrpcServedCall& call() const { return call_; }
  GrpcConsistency& consistency() { return consistency_; }
  const storage::Limits& limits() const { return serving_.replica->options().storage.limits; }

 private:
  static constexpr int64_t kNothingSent = std::numeric_limits<int64_t>::max();

  void MakeNext() {
    const absl::Status status = serving_.workers->Submit([this] { MakeAndSend(); });
    if (!status.ok()) FinishWith(status);
  }

  void MakeAndSend() {
    if (cancelled_.load(std::memory_order_relaxed)) {
      return FinishWith(absl::CancelledError("the client is gone"));
    }
    // The client knows how to go on, on another node.
    if (serving_.gate->draining()) return FinishWith(DrainingError());
    if (const absl::Status status = call_.Recheck(); !status.ok()) {
      return FinishWith(status);
    }
    const absl::Duration begin = SteadyNow();
    absl::StatusOr<CallStep> made = Make(step_size_.visited_max(), response_);
    step_size_.Adapt(SteadyNow() - begin);
    if (!made.ok()) return FinishWith(made.status());
    const absl::Status held = call_.ticket().HoldBytes(kept_bytes() + response_.ByteSizeLong());
    if (!held.ok()) return FinishWith(held);
    is_last_ = made->is_last;
    consistency_.WhenAllReadReached(made->lsn, [this](const absl::Status& reached) {
      if (!reached.ok()) return FinishWith(reached);
      consistency_.Tell(response_);
      sent_at_ns_ = absl::ToInt64Nanoseconds(SteadyNow());
      this->StartWrite(&response_);
    });
  }

  void FinishWith(const absl::Status& status) {
    consistency_.AddTrailers(status);
    this->Finish(call_.Conclude(status, Timing::kDuration));
  }

  const Serving& serving_;
  GrpcServedCall call_;
  GrpcConsistency consistency_;
  StepSize step_size_;
  Response response_;  // Being made, or sent.
  bool is_last_ = false;
  std::atomic<bool> cancelled_ = false;
  // When the response that is under way was sent, on the steady clock.
  std::atomic<int64_t> sent_at_ns_ = kNothingSent;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_PAGED_STREAM_H_
