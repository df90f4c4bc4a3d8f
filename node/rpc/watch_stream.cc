#include "node/rpc/watch_stream.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/marks/majority_view.h"
#include "gossip/marks/token.h"
#include "grpcpp/alarm.h"
#include "node/calls/method.h"
#include "node/rpc/grpc_consistency.h"
#include "node/rpc/grpc_deadline.h"
#include "node/rpc/grpc_served_call.h"
#include "node/rpc/operations.h"
#include "node/service/ranges/watch_run.h"
#include "node/store/watcher.h"
#include "node/threads/call_gate.h"
#include "node/threads/client_watch.h"
#include "node/threads/open_streams.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire_values.h"

namespace slipstream::node {
namespace {

// Room for the keys whose expiry a watcher waits for is taken in such steps.
constexpr size_t kExpiryStepBytes = 4 << 10;
constexpr absl::Duration kProgressIntervalMax = absl::Hours(1);

absl::StatusOr<WatchRequest> WatchRequestOf(const v1::WatchRequest& message) {
  WatchRequest request{.range = RangeRequestOf(message.range()),
                       .gives_present = message.present(),
                       .may_start_over = message.may_start_over(),
                       .tells_expiry = message.expiry()};
  if (message.has_key()) request.key = message.key();
  if (!message.token().empty()) {
    SLIP_ASSIGN_OR_RETURN(request.token, ReadToken(message.token()));
  }
  return request;
}

v1::WatchResponse ResponseOf(const WatchPage& page, absl::Time now,
                             const v1::WatchRequest& request) {
  v1::WatchResponse response;
  response.set_expiry(request.expiry());
  for (const auto& record : page.records) {
    v1::WatchResponse::Event& event = *response.add_events();
    event.set_key(record->key);
    *event.mutable_version() = ToProto(record->version);
    event.set_expires_at_ms(record->expires_at_ms);
    event.set_deleted(storage::IsHidden(*record, now));
    event.set_expired(request.expiry() && event.deleted() && !record->tombstone);
    if (!event.deleted() && !request.keys_only()) event.set_value(record->value);
  }
  if (page.token.has_value()) response.set_token(ToString(*page.token));
  response.set_fell_behind(page.fell_behind);
  response.set_current(page.is_current);
  if (page.is_current) response.set_clock_ms(absl::ToUnixMillis(now));
  TellShortfall(page.shortfall, response);
  response.set_starts_over(page.starts_over);
  response.set_cut_off(gossip::IsCutOff(*page.view));
  response.set_reachable_count(static_cast<uint32_t>(page.view->reachable_count));
  response.set_member_count(static_cast<uint32_t>(page.view->member_count));
  return response;
}

// Calls `ring` from a thread of gRPC, but never after the timer's destruction. Thread-compatible.
class Timer {
 public:
  explicit Timer(absl::AnyInvocable<void()> ring) {
    absl::MutexLock lock(&state_->mutex);
    state_->ring = std::move(ring);
  }
  ~Timer() {
    absl::MutexLock lock(&state_->mutex);
    state_->ring = nullptr;
  }

  // It rings after `delay`, or earlier.
  void RingWithin(absl::Duration delay) {
    const absl::Duration due = SteadyNow() + delay;
    {
      absl::MutexLock lock(&state_->mutex);
      if (state_->due <= due) return;
      state_->due = due;
    }
    alarm_.emplace();  // Cancels the last one.
    alarm_->Set(DeadlineAfter(delay), [state = state_](bool has_rung) {
      if (!has_rung) return;
      absl::MutexLock lock(&state->mutex);
      state->due = absl::InfiniteDuration();
      if (state->ring != nullptr) state->ring();
    });
  }

 private:
  struct State {
    absl::Mutex mutex;  // Held during a ring, so that destruction waits for it.
    absl::AnyInvocable<void()> ring ABSL_GUARDED_BY(mutex);
    absl::Duration due ABSL_GUARDED_BY(mutex) = absl::InfiniteDuration();  // By the steady clock.
  };

  // Shared, as gRPC may call back after the timer is gone.
  const std::shared_ptr<State> state_ = std::make_shared<State>();
  absl::optional<grpc::Alarm> alarm_;
};

// One stream. Thread-safe. It works in turns: a worker makes a response, which waits to be durable
// and is written. Only whoever has the turn touches what the lock does not guard, or ends the call.
class WatchStream final : public grpc::ServerWriteReactor<v1::WatchResponse>,
                          public DrainableStream,
                          public WatchedCall {
 public:
  WatchStream(const Serving* serving, grpc::CallbackServerContext* context)
      : serving_(*serving),
        call_(serving, context, Method::kWatch),
        consistency_(serving->service, &call_) {}

  void Start(const v1::WatchRequest& request) {
    request_ = &request;
    consistency_.set_allows_behind(request.allow_behind());
    absl::StatusOr<WatchPlan> plan = Enter(request);
    if (!plan.ok()) return FinishWith(plan.status());
    serving_.streams->Add(this);
    auto begin = [this, plan = *plan](const absl::Status& met) mutable {
      if (!met.ok()) return FinishWith(met);
      watcher_.emplace(serving_.replica, std::move(plan), [this] { Wake(); });
      Submit();
    };
    if (!plan->awaited.has_value()) return begin(absl::OkStatus());
    consistency_.SetToken(*plan->awaited);
    consistency_.WhenMet(std::move(begin));
  }

  void OnWriteDone(bool ok) override {
    response_ = {};
    call_.ticket().RemoveBytes(response_bytes_.exchange(0));
    ok ? EndTurn() : FinishWith(absl::CancelledError("the client is gone"));
  }

  void OnCancel() override {
    is_cancelled_ = true;
    Wake();
  }

  void Drain() override { Wake(); }

  void HandleSilence(absl::Duration now, absl::Duration idle_timeout) override {
    const bool has_response = response_bytes_ > 0;  // Asked first: its time is set before it.
    const absl::Duration silence = now - absl::Nanoseconds(sent_at_ns_.load());
    // A client may be slow for a reason, and would only have to begin again. So it is cut off only
    // when others need the room. One that has vanished is found by pings.
    const CallGate& gate = *serving_.watcher_gate;
    const bool is_stalled = has_response && silence >= serving_.watch_stall_max;
    if (is_stalled && gate.byte_count() > gate.bytes_max() / 2) {
      call_.context().TryCancel();
    }
    const absl::Duration wanted = absl::Milliseconds(request_->progress_interval_ms());
    if (silence < std::max(idle_timeout, std::min(wanted, kProgressIntervalMax))) return;
    owes_response_ = true;
    Wake();
  }

  void OnDone() override {
    serving_.streams->Remove(this);
    serving_.watchers->Remove(this);
    // Until then these may wake the stream.
    watcher_.reset();
    timer_.reset();
    delete this;
  }

 private:
  absl::StatusOr<WatchPlan> Enter(const v1::WatchRequest& message) {
    SLIP_RETURN_IF_ERROR(call_.Admit(*serving_.watcher_gate, message.SpaceUsedLong()));
    SLIP_RETURN_IF_ERROR(serving_.watchers->Add(this));
    SLIP_ASSIGN_OR_RETURN(const WatchRequest request, WatchRequestOf(message));
    return PlanWatch(*serving_.replica, request, call_.grants(), WallNow());
  }

  // Sees to it that a turn begins after this moment.
  void Wake() ABSL_LOCKS_EXCLUDED(mutex_) {
    {
      absl::MutexLock lock(&mutex_);
      is_woken_ = has_turn_;
      if (std::exchange(has_turn_, true)) return;
    }
    Submit();
  }

  void EndTurn() ABSL_LOCKS_EXCLUDED(mutex_) {
    {
      absl::MutexLock lock(&mutex_);
      has_turn_ = std::exchange(is_woken_, false) || has_more_;
      if (!has_turn_) return;
    }
    Submit();
  }

  // The pool has room for a task of every watcher, and stops after the last.
  void Submit() {
    SLIP_CHECK_OK(serving_.watcher_workers->Submit([this] {
      if (const absl::Status status = TakeTurn(); !status.ok()) FinishWith(status);
    }));
  }

  absl::Status TakeTurn() {
    if (is_cancelled_) return absl::CancelledError("the client is gone");
    if (serving_.watcher_gate->draining()) return DrainingError();
    SLIP_RETURN_IF_ERROR(call_.Recheck());
    const ReadView view = consistency_.Read();
    const absl::Time now = view.now();
    SLIP_ASSIGN_OR_RETURN(const WatchPage page, watcher_->Next(view));
    SLIP_RETURN_IF_ERROR(HoldExpiryBytes());
    has_more_ = page.next_turn <= now;
    if (!has_more_ && page.next_turn != absl::InfiniteFuture()) {
      if (!timer_.has_value()) timer_.emplace([this] { Wake(); });
      timer_->RingWithin(page.next_turn - WallNow());
    }
    if (!owes_response_.exchange(false) && !page.has_news) {
      EndTurn();
      return absl::OkStatus();
    }
    response_ = ResponseOf(page, now, *request_);
    sent_at_ns_ = absl::ToInt64Nanoseconds(SteadyNow());
    response_bytes_ = response_.ByteSizeLong();
    SLIP_RETURN_IF_ERROR(call_.ticket().AddBytes(response_bytes_));
    serving_.commits->RunWhenDurable(page.lsn, [this](const absl::Status& durable) {
      durable.ok() ? StartWrite(&response_) : FinishWith(durable);
    });
    return absl::OkStatus();
  }

  // Such bytes may take half of the gate's, so that they leave room for responses. A watcher whose
  // keys come and go keeps its room.
  absl::Status HoldExpiryBytes() {
    const size_t needed =
        (watcher_->expiry_bytes() + kExpiryStepBytes - 1) / kExpiryStepBytes * kExpiryStepBytes;
    if (needed > expiry_bytes_) {
      const CallGate& gate = *serving_.watcher_gate;
      if (gate.byte_count() + (needed - expiry_bytes_) > gate.bytes_max() / 2) {
        return base::WithReason(
            absl::ResourceExhaustedError("the watches of this node have no room for more keys that "
                                         "expire; use another node, or watch fewer keys"),
            base::kReasonTooBusy);
      }
      SLIP_RETURN_IF_ERROR(call_.ticket().AddBytes(needed - expiry_bytes_));
      expiry_bytes_ = needed;
    } else if (needed < expiry_bytes_ / 2) {
      call_.ticket().RemoveBytes(expiry_bytes_ - needed);
      expiry_bytes_ = needed;
    }
    return absl::OkStatus();
  }

  void FinishWith(const absl::Status& status) { Finish(call_.Conclude(status, Timing::kNone)); }

  const Serving& serving_;
  GrpcServedCall call_;
  const v1::WatchRequest* request_ = nullptr;  // gRPC keeps it until the call is done.
  // Of whoever has the turn.
  GrpcConsistency consistency_;
  absl::optional<WatchRun> watcher_;
  v1::WatchResponse response_;
  bool has_more_ = true;         // The next turn is due at once.
  absl::optional<Timer> timer_;  // Made when a page first names a later turn.
  size_t expiry_bytes_ = 0;      // Of those that the ticket holds.

  std::atomic<size_t> response_bytes_ = 0;  // Of the one that the client has yet to take.
  std::atomic<bool> is_cancelled_ = false;
  std::atomic<bool> owes_response_ = true;
  std::atomic<int64_t> sent_at_ns_ = absl::ToInt64Nanoseconds(SteadyNow());
  absl::Mutex mutex_;
  bool has_turn_ ABSL_GUARDED_BY(mutex_) = true;
  bool is_woken_ ABSL_GUARDED_BY(mutex_) = false;  // During the turn.
};

}  // namespace

grpc::ServerWriteReactor<v1::WatchResponse>* StartWatch(const Serving* serving,
                                                        grpc::CallbackServerContext* context,
                                                        const v1::WatchRequest& request) {
  auto* const stream = new WatchStream(serving, context);
  stream->Start(request);
  return stream;
}

}  // namespace slipstream::node
