#include "node/rpc/transaction_stream.h"

#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "node/calls/method.h"
#include "node/rpc/grpc_consistency.h"
#include "node/rpc/grpc_served_call.h"
#include "node/rpc/operations.h"
#include "node/service/transaction_run.h"
#include "node/threads/call_gate.h"
#include "node/threads/client_watch.h"
#include "node/threads/open_streams.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire_values.h"

namespace slipstream::node {
namespace {

// One stream. Thread-safe; destroys itself when gRPC is done with it, which is after Finish, which
// is when no step is being run, waits to be durable or is being answered.
//
// gRPC, the commit queue and this take turns: reading, running, writing. Only whoever has the turn
// touches what the lock does not guard. The client's going, a drain and the watch for silence may
// come at any time; they end the stream when the turn is over. Finish is called after the lock is
// released, as the last thing that touches the stream.
class TransactionStream final
    : public grpc::ServerBidiReactor<v1::TransactionRequest, v1::TransactionResponse>,
      public DrainableStream,
      public WatchedCall {
 public:
  TransactionStream(const Serving* serving, grpc::CallbackServerContext* context)
      : serving_(*serving),
        call_(serving, context, Method::kTransaction),
        consistency_(serving->service, &call_) {}

  void Start() {
    const absl::Status status = Enter();
    {
      absl::MutexLock lock(&mutex_);
      active_at_ = SteadyNow();
      if (!status.ok()) End(status);
    }
    serving_.streams->Add(this);
    Advance();
  }

  void OnReadDone(bool ok) override {
    {
      absl::MutexLock lock(&mutex_);
      reading_ = false;
      if (!ok) End(absl::CancelledError("the client is gone without a commit"));
      ok = running_ = !ended_;
    }
    if (!ok) return Advance();
    // What it reads, or what its commit must compare, may have to come from the disk.
    serving_.service->host->RunOnReader([this](const absl::Status& status) {
      if (status.ok()) return RunAndSettle();
      {
        absl::MutexLock lock(&mutex_);
        running_ = false;
        End(status);
      }
      Advance();
    });
  }

  void OnWriteDone(bool ok) override {
    {
      absl::MutexLock lock(&mutex_);
      writing_ = false;
      active_at_ = SteadyNow();
      if (!ok) End(absl::CancelledError("the client is gone"));
    }
    Advance();
  }

  void OnCancel() override { EndNow(absl::CancelledError("the client is gone")); }
  void Drain() override { EndNow(DrainingError()); }

  void HandleSilence(absl::Duration now, absl::Duration idle_timeout) override {
    bool writing = false;
    {
      absl::MutexLock lock(&mutex_);
      if (ended_ || running_ || now - active_at_ < idle_timeout) return;
      writing = writing_;
      End(base::WithReason(
          absl::AbortedError(absl::StrCat("the transaction was rolled back after ",
                                          absl::FormatDuration(idle_timeout), " of silence")),
          base::kReasonTransactionIdle));
    }
    // A client that does not take its answer would keep the stream from ending.
    if (writing) call_.context().TryCancel();
    Advance();
  }

  void OnDone() override {
    serving_.streams->Remove(this);
    serving_.transactions->Remove(this);
    delete this;
  }

 private:
  using Step = TransactionRun::Step;
  using Outcome = TransactionRun::Outcome;

  absl::Status Enter() {
    SLIP_RETURN_IF_ERROR(call_.Admit(*serving_.gate));
    return serving_.transactions->Add(this);
  }

  // Returns the step that was read, and gives its token or level to `consistency_`.
  absl::StatusOr<Step> ReadStep() {
    switch (request_.step_case()) {
      case v1::TransactionRequest::kBegin:
        SLIP_RETURN_IF_ERROR(consistency_.SetToken(request_.begin().token()));
        consistency_.set_allows_behind(request_.begin().allow_behind());
        return Step{.kind = Step::Kind::kBegin};
      case v1::TransactionRequest::kOperation: {
        const Operation operation = OperationOf(request_.operation());
        SLIP_RETURN_IF_ERROR(operation.error);
        SLIP_RETURN_IF_ERROR(call_.Recheck(AccessFor({operation})));
        return Step{.operation = operation};
      }
      case v1::TransactionRequest::kCommit:
        SLIP_RETURN_IF_ERROR(call_.Recheck());
        SLIP_RETURN_IF_ERROR(
            consistency_.ReadLevel(request_.commit().level(), Consistency::Use::kWrite));
        return Step{.kind = Step::Kind::kCommit};
      case v1::TransactionRequest::kRollback:
        return Step{.kind = Step::Kind::kRollback};
      default:
        return InvalidField("step", "is missing");
    }
  }

  void RunAndSettle() {
    absl::StatusOr<Step> step = ReadStep();
    if (!step.ok()) return SettleWhenReached({.status = step.status()});
    run_.Take(*std::move(step), [this](Outcome outcome) { SettleWhenReached(std::move(outcome)); });
  }

  // The answer to a step leaves when it may.
  void SettleWhenReached(Outcome outcome) {
    v1::TransactionRequest().Swap(&request_);  // Clear would keep its memory.
    SetResponse(std::move(outcome.read), outcome.versions);
    if (outcome.status.ok() && !outcome.is_over) {
      outcome.status = call_.ticket().HoldBytes(run_.memory_bytes() + response_.ByteSizeLong());
    }
    auto settle = [this, status = outcome.status,
                   over = outcome.is_over](const absl::Status& reached) {
      consistency_.Tell(response_);
      {
        absl::MutexLock lock(&mutex_);
        running_ = false;
        active_at_ = SteadyNow();
        // That a commit may stand is told, whatever came meanwhile.
        if (over && !reached.ok()) status_ = reached;
        Settle(reached.ok() ? status : reached, over);
      }
      Advance();
    };
    consistency_.WhenReached(outcome.lsn, std::move(settle));
  }

  void SetResponse(storage::ReadResult read, const Versions& versions) {
    response_.Clear();
    for (const base::Version& version : versions) *response_.add_versions() = ToProto(version);
    if (!read.found) return;
    response_.set_found(true);
    response_.set_value(std::move(read.value));
    response_.set_expires_at_ms(read.expires_at_ms);
    if (read.version.hlc != 0) *response_.mutable_version() = ToProto(read.version);
  }

  // Takes note of what became of a step, now that it may be told.
  void Settle(const absl::Status& status, bool over) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (!status.ok()) return End(status);
    if (ended_ && !over) return;  // It ends without an answer: rolled back.
    answer_ready_ = true;
    if (!over) return;
    // What is committed stands, and is told, whatever came meanwhile.
    ended_ = true;
    status_ = absl::OkStatus();
  }

  void EndNow(const absl::Status& status) ABSL_LOCKS_EXCLUDED(mutex_) {
    {
      absl::MutexLock lock(&mutex_);
      End(status);
    }
    Advance();
  }

  // Ends the stream with `status` when the turn under way is over. The first status stays.
  void End(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (!ended_) status_ = status;
    ended_ = true;
  }

  // Starts what can be started now.
  void Advance() ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::Status status;
    {
      absl::MutexLock lock(&mutex_);
      if (answer_ready_) {
        answer_ready_ = false;
        writing_ = true;
        StartWrite(&response_);
      }
      const bool has_turn = reading_ || running_ || writing_;
      if (!ended_ && !has_turn) {
        reading_ = true;
        StartRead(&request_);
      }
      if (finished_ || !ended_ || running_ || writing_) return;
      finished_ = true;
      status = status_;
    }
    call_.set_operation_count(run_.operation_count());
    consistency_.AddTrailers(status);
    Finish(call_.Conclude(status, Timing::kDuration));
  }

  const Serving& serving_;
  GrpcServedCall call_;
  // Of whoever has the turn.
  GrpcConsistency consistency_;
  v1::TransactionRequest request_;
  v1::TransactionResponse response_;
  TransactionRun run_{&consistency_};

  absl::Mutex mutex_;
  bool reading_ ABSL_GUARDED_BY(mutex_) = false;
  bool running_ ABSL_GUARDED_BY(mutex_) = false;  // A step, until it may be told.
  bool answer_ready_ ABSL_GUARDED_BY(mutex_) = false;
  bool writing_ ABSL_GUARDED_BY(mutex_) = false;
  bool ended_ ABSL_GUARDED_BY(mutex_) = false;  // Nothing more is read.
  bool finished_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);
  absl::Duration active_at_ ABSL_GUARDED_BY(mutex_);  // On the steady clock.
};

}  // namespace

grpc::ServerBidiReactor<v1::TransactionRequest, v1::TransactionResponse>* StartTransaction(
    const Serving* serving, grpc::CallbackServerContext* context) {
  auto* const stream = new TransactionStream(serving, context);
  stream->Start();
  return stream;
}

}  // namespace slipstream::node
