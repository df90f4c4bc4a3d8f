#include "node/peer/incoming_pushes.h"

#include <cstddef>
#include <deque>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/grpc_served_call.h"
#include "node/rpc/grpc_status.h"
#include "node/rpc/unary_call.h"
#include "node/service/field_error.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire.h"

namespace slipstream::node {
namespace {

// Of one stream. Further pushes wait in the network.
constexpr size_t kUnansweredMax = 32;

// Applies a push. Returns its response, which may leave when `lsn` is durable.
absl::StatusOr<grpc::ByteBuffer> ApplyPush(const Serving& serving,
                                           const absl::StatusOr<PeerCaller>& caller,
                                           const grpc::ByteBuffer& request, storage::Lsn* lsn) {
  SLIP_RETURN_IF_ERROR(caller.status());
  grpc::Slice bytes;
  if (const grpc::Status status = request.DumpToSingleSlice(&bytes); !status.ok()) {
    return InvalidField("message", status.error_message());
  }
  SLIP_ASSIGN_OR_RETURN(
      PeerRequest push,
      DecodeRequest(KindOf<PushRecordsRequest>(),
                    {reinterpret_cast<const char*>(bytes.begin()), bytes.size()}));
  SLIP_ASSIGN_OR_RETURN(const PeerResponse answer,
                        serving.Answer(std::move(push), *caller, bytes.size(), lsn));
  const grpc::Slice response(EncodeResponse(answer));
  return grpc::ByteBuffer(&response, 1);
}

// One stream. Thread-safe; destroys itself when gRPC is done with it. Reads and writes are started
// under the lock: gRPC reports their end on another stack.
class IncomingPushes final : public PushStreamReactor {
 public:
  IncomingPushes(const Serving* serving, grpc::CallbackServerContext* context)
      : serving_(*serving),
        call_(serving, context, Method::kPushStream),
        caller_(CallerOf(*context)) {
    mutex_.Lock();
    status_ = call_.Authorize();
    is_refused_ = !status_.ok();
    AdvanceAndUnlock();
  }

  void OnReadDone(bool ok) override {
    mutex_.Lock();
    is_reading_ = false;
    reads_no_more_ = !ok;
    if (ok && status_.ok()) Begin(pushes_.emplace_back());
    AdvanceAndUnlock();
  }

  void OnWriteDone(bool ok) override {
    mutex_.Lock();
    is_writing_ = false;
    pushes_.pop_front();
    if (!ok) status_ = absl::CancelledError("the caller has gone");
    AdvanceAndUnlock();
  }

  void OnDone() override { delete this; }

 private:
  struct Push {
    absl::Duration began_at = SteadyNow();
    CallGate::Ticket ticket;
    grpc::ByteBuffer message;              // The request, and then its response.
    absl::optional<absl::Status> outcome;  // Until it is set, another thread owns the fields above.
  };

  void Begin(Push& push) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    push.message.Swap(&request_);
    if (const absl::Status status = Submit(push); !status.ok()) {
      serving_.records->metrics.AddUntimed(Method::kPushRecords, status.code());
      push.outcome = status;
      reads_no_more_ = true;
      return;
    }
    is_applying_ = true;
  }

  absl::Status Submit(Push& push) {
    SLIP_RETURN_IF_ERROR(call_.Recheck());
    SLIP_ASSIGN_OR_RETURN(push.ticket, serving_.gate->Enter());
    SLIP_RETURN_IF_ERROR(push.ticket.AddBytes(push.message.Length()));
    return serving_.workers->Submit([this, &push] { Apply(push); });
  }

  void Apply(Push& push) ABSL_LOCKS_EXCLUDED(mutex_) {
    storage::Lsn lsn = 0;
    absl::StatusOr<grpc::ByteBuffer> response = ApplyPush(serving_, caller_, push.message, &lsn);
    mutex_.Lock();
    is_applying_ = false;
    reads_no_more_ = !response.ok();
    AdvanceAndUnlock();
    if (!response.ok()) return Conclude(push, response.status());
    push.message.Swap(&*response);
    serving_.commits->FlushAndRun(
        lsn, [this, &push](const absl::Status& status) { Conclude(push, status); },
        CommitQueue::OnHang::kRefuse);
  }

  void Conclude(Push& push, const absl::Status& status) ABSL_LOCKS_EXCLUDED(mutex_) {
    serving_.records->metrics.Add(Method::kPushRecords,
                                  {.code = status.code(), .duration = SteadyNow() - push.began_at});
    mutex_.Lock();
    push.outcome = status;
    AdvanceAndUnlock();
  }

  // Starts what can be started now. The stream ends only when no thread works on a push of it.
  void AdvanceAndUnlock() ABSL_UNLOCK_FUNCTION(mutex_) {
    while (!is_writing_ && !pushes_.empty() && pushes_.front().outcome.has_value()) {
      status_.Update(*pushes_.front().outcome);
      is_writing_ = status_.ok();
      is_writing_ ? StartWrite(&pushes_.front().message) : pushes_.pop_front();
    }
    const bool takes_more = status_.ok() && !reads_no_more_;
    if (takes_more && !is_reading_ && !is_applying_ && pushes_.size() < kUnansweredMax) {
      is_reading_ = true;
      StartRead(&request_);
    }
    const bool finishes = !takes_more && pushes_.empty() && !std::exchange(is_finished_, true);
    const absl::Status status = status_;
    mutex_.Unlock();
    if (!finishes) return;
    // Of a stream that was let in, each push is counted as a call.
    Finish(is_refused_ ? call_.Conclude(status, Timing::kNone)
                       : ToGrpcStatus(status, &call_.context()));
  }

  const Serving& serving_;
  GrpcServedCall call_;
  bool is_refused_ = false;
  // Read once: gRPC builds its map of metadata at the first look, without a lock.
  const absl::StatusOr<PeerCaller> caller_;
  grpc::ByteBuffer request_;  // Of gRPC while `is_reading_`.

  absl::Mutex mutex_;
  std::deque<Push> pushes_ ABSL_GUARDED_BY(mutex_);  // Until their responses have left.
  // One push at a time, so that no response has a mark that covers a later push.
  bool is_applying_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);  // Not OK: nothing is answered any more.
  bool is_reading_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_writing_ ABSL_GUARDED_BY(mutex_) = false;
  bool reads_no_more_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_finished_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace

grpc::ServerUnaryReactor* ServePush(const Serving* serving, grpc::CallbackServerContext* context,
                                    const grpc::ByteBuffer* request, grpc::ByteBuffer* response) {
  const auto serve = [serving, context, request, response](UnaryCall* call) {
    storage::Lsn lsn = 0;
    absl::StatusOr<grpc::ByteBuffer> answer =
        ApplyPush(*serving, CallerOf(*context), *request, &lsn);
    if (!answer.ok()) return call->FinishWith(answer.status());
    response->Swap(&*answer);
    const absl::Status status = call->AddBytes(response->Length());
    status.ok() ? call->AnswerPeerWhenDurable(lsn) : call->FinishWith(status);
  };
  return StartSlowCall(*serving, context, Method::kPushRecords, request->Length(), serve);
}

PushStreamReactor* ServePushStream(const Serving* serving, grpc::CallbackServerContext* context) {
  return new IncomingPushes(serving, context);
}

}  // namespace slipstream::node
