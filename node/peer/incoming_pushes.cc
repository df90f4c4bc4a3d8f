#include "node/peer/incoming_pushes.h"

#include <cstddef>
#include <utility>

#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "node/peer/peer_bytes.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/grpc_status.h"

namespace slipstream::node {
namespace {

// Of one stream. Further pushes wait in the network.
constexpr size_t kUnansweredMax = 32;
// Beyond these the commit queue syncs a push, and the lane applies the next one meanwhile.
constexpr size_t kSelfSyncedBytesMax = 64 << 10;
constexpr absl::Duration kSelfSyncedTimeMax = absl::Milliseconds(1);

// Applies a push. Returns its response, which may leave when `lsn` is durable.
absl::StatusOr<grpc::ByteBuffer> ApplyPush(const Serving& serving,
                                           const absl::StatusOr<PeerCaller>& caller,
                                           const grpc::ByteBuffer& request, storage::Lsn* lsn) {
  SLIP_RETURN_IF_ERROR(caller.status());
  SLIP_ASSIGN_OR_RETURN(PeerRequest push, RequestOf(KindOf<PushRecordsRequest>(), request));
  SLIP_ASSIGN_OR_RETURN(const PeerResponse answer,
                        serving.Answer(std::move(push), *caller, request.Length(), lsn));
  return BufferOf(answer);
}

}  // namespace

IncomingPushes::IncomingPushes(const Serving* serving, std::function<void(IncomingPushes*)> on_end)
    : serving_(*serving), on_end_(std::move(on_end)) {}

void IncomingPushes::Start() {
  mutex_.Lock();
  // Read once: gRPC builds its map of metadata at the first look, without a lock.
  caller_ = CallerOf(context_);
  status_ = call_.emplace(&serving_, &context_, Method::kPushStream).Authorize();
  is_refused_ = !status_.ok();
  AdvanceAndUnlock();
}

void IncomingPushes::OnRead(bool ok) {
  mutex_.Lock();
  is_reading_ = false;
  reads_no_more_ = !ok;
  if (!ok || !status_.ok()) return AdvanceAndUnlock();
  Push& push = pushes_.emplace_back();
  push.message.Swap(&request_);
  if (const absl::Status status = Admit(push); !status.ok()) {
    serving_.records->metrics.AddUntimed(Method::kPushRecords, status.code());
    push.outcome = status;
    reads_no_more_ = true;
    return AdvanceAndUnlock();
  }
  is_applying_ = true;
  mutex_.Unlock();
  Apply(push);
}

void IncomingPushes::OnWritten(bool ok) {
  mutex_.Lock();
  is_writing_ = false;
  pushes_.pop_front();
  if (!ok) status_ = absl::CancelledError("the caller has gone");
  AdvanceAndUnlock();
}

void IncomingPushes::OnFinished() {
  mutex_.Lock();
  finish_ = Finish::kDone;
  AdvanceAndUnlock();
}

absl::Status IncomingPushes::Admit(Push& push) {
  SLIP_RETURN_IF_ERROR(call_->Recheck());
  SLIP_ASSIGN_OR_RETURN(push.ticket, serving_.gate->Enter());
  return push.ticket.AddBytes(push.message.Length());
}

void IncomingPushes::Apply(Push& push) {
  storage::Lsn lsn = 0;
  const bool syncs_itself = syncs_quickly_ && push.message.Length() <= kSelfSyncedBytesMax;
  absl::StatusOr<grpc::ByteBuffer> response = ApplyPush(serving_, caller_, push.message, &lsn);
  mutex_.Lock();
  is_applying_ = false;
  reads_no_more_ = !response.ok();
  AdvanceAndUnlock();
  if (!response.ok()) return Conclude(push, response.status());
  push.message.Swap(&*response);
  const auto conclude = [this, &push, applied_at = SteadyNow()](const absl::Status& status) {
    syncs_quickly_ = SteadyNow() - applied_at <= kSelfSyncedTimeMax;
    Conclude(push, status);
  };
  if (syncs_itself) {
    serving_.commits->FlushAndRun(lsn, conclude, CommitQueue::OnHang::kRefuse);
  } else {
    serving_.commits->RunWhenDurable(lsn, conclude, CommitQueue::OnHang::kRefuse);
  }
}

void IncomingPushes::Conclude(Push& push, const absl::Status& status) {
  serving_.records->metrics.Add(Method::kPushRecords,
                                {.code = status.code(), .duration = SteadyNow() - push.began_at});
  mutex_.Lock();
  push.outcome = status;
  AdvanceAndUnlock();
}

// Starts what can be started now. The stream finishes only when no thread works on a push of it.
void IncomingPushes::AdvanceAndUnlock() {
  while (!is_writing_ && !pushes_.empty() && pushes_.front().outcome.has_value()) {
    status_.Update(*pushes_.front().outcome);
    is_writing_ = status_.ok();
    is_writing_ ? stream_.Write(pushes_.front().message, &written_) : pushes_.pop_front();
  }
  const bool takes_more = status_.ok() && !reads_no_more_;
  if (takes_more && !is_reading_ && !is_applying_ && pushes_.size() < kUnansweredMax) {
    is_reading_ = true;
    stream_.Read(&request_, &read_);
  }
  if (!takes_more && pushes_.empty() && finish_ == Finish::kNotStarted) {
    finish_ = Finish::kStarted;
    // Of a stream that was let in, each push is counted as a call.
    stream_.Finish(
        is_refused_ ? call_->Conclude(status_, Timing::kNone) : ToGrpcStatus(status_, &context_),
        &finished_);
  }
  const bool has_ended = finish_ == Finish::kDone && !is_reading_;
  mutex_.Unlock();
  if (!has_ended) return;
  const std::function<void(IncomingPushes*)> on_end = on_end_;
  on_end(this);
}

}  // namespace slipstream::node
