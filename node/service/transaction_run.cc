#include "node/service/transaction_run.h"

#include <utility>

#include "absl/types/span.h"
#include "base/status_macros.h"
#include "node/service/current_keys.h"
#include "node/service/field_error.h"

namespace slipstream::node {

void TransactionRun::Take(Step step, absl::AnyInvocable<void(Outcome)> done) {
  if (!writes_) consistency_.DropLevel();
  const absl::string_view key = step.operation.key;
  // If that fetches a newer version, the get conflicts, and the next transaction finds the key.
  const bool reads_through = step.kind == Step::Kind::kOperation &&
                             step.operation.kind == Operation::Kind::kGet &&
                             consistency_.Read().reads_through();
  auto run = [this, step = std::move(step),
              done = std::move(done)](absl::StatusOr<Behind> behind) mutable {
    if (!behind.ok()) return done({.status = behind.status()});
    Outcome outcome;
    outcome.status = Run(step, *behind, outcome);
    // What a conflict tells of had been appended by now.
    if (absl::IsAborted(outcome.status)) outcome.lsn = service_.replica->store().ExposedLsn();
    done(std::move(outcome));
  };
  if (reads_through)
    return WhenKeysAreCurrent(consistency_, {key}, Consistency::Use::kWrite, std::move(run));
  consistency_.WhenMet([this, run = std::move(run)](const absl::Status& met) mutable {
    met.ok() ? run(consistency_.behind()) : run(met);
  });
}

absl::Status TransactionRun::Run(const Step& step, Behind behind, Outcome& outcome) {
  if ((step.kind == Step::Kind::kBegin) == transaction_.has_value()) {
    return InvalidField("step", "begin must be the first, and the first alone");
  }
  switch (step.kind) {
    case Step::Kind::kBegin:
      transaction_.emplace(
          view_.emplace(service_.Read(behind, Reading::kForWrite)).BeginTransaction());
      break;
    case Step::Kind::kOperation:
      return RunOperation(step.operation, behind, outcome);
    case Step::Kind::kCommit:
      outcome.is_over = true;
      return Commit(outcome);
    case Step::Kind::kRollback:
      outcome.is_over = true;
      transaction_->Rollback();
      break;
  }
  return absl::OkStatus();
}

absl::Status TransactionRun::RunOperation(const Operation& operation, Behind behind,
                                          Outcome& outcome) {
  ++operation_count_;
  SLIP_RETURN_IF_ERROR(CheckForm(operation));
  SLIP_RETURN_IF_ERROR(CheckGrants({&operation, 1}, consistency_.client().grants()));
  if (operation.kind != Operation::Kind::kGet) {
    writes_ = true;
    SLIP_ASSIGN_OR_RETURN(const storage::Mutation write,
                          MutationOf(operation, service_.host->Now()));
    if (operation.kind == Operation::Kind::kDelete) return transaction_->Delete(write.key);
    return transaction_->Put(write.key, write.value, write.expires_at_ms);
  }
  SLIP_ASSIGN_OR_RETURN(outcome.read, view_->With(behind).Get(*transaction_, operation.key));
  outcome.lsn = service_.replica->store().ReleaseLsn(outcome.read.lsn);
  consistency_.NoteRead(outcome.read.version);
  return absl::OkStatus();
}

absl::Status TransactionRun::Commit(Outcome& outcome) {
  const Client& client = consistency_.client();
  const auto write = [&](absl::Span<const storage::Precondition> preconditions,
                         absl::Span<const storage::Mutation> mutations,
                         storage::WriteStream* stream) {
    if (stream != nullptr)
      return service_.CommitStream(&client, preconditions, *stream, &outcome.lsn);
    return service_.Transact(&client, preconditions, mutations, service_.host->Now(), &outcome.lsn);
  };
  SLIP_ASSIGN_OR_RETURN(storage::WriteResult written, transaction_->CommitWith(write));
  consistency_.NoteWritten(written.versions, written.bytes);
  outcome.versions = std::move(written.versions);
  return absl::OkStatus();
}

}  // namespace slipstream::node
