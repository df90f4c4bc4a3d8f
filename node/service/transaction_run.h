// TransactionRun: the steps of a client's transaction, with their waits, up to its commit.
#ifndef SLIPSTREAM_NODE_SERVICE_TRANSACTION_RUN_H_
#define SLIPSTREAM_NODE_SERVICE_TRANSACTION_RUN_H_

#include <cstddef>
#include <cstdint>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/types/optional.h"
#include "node/service/consistency.h"
#include "node/service/key_calls.h"
#include "node/service/operation.h"
#include "storage/transaction/transaction.h"

namespace slipstream::node {

// It takes one step at a time, and none after an error or its end. It rolls back when it is
// destroyed before a commit. Thread-compatible.
class TransactionRun {
 public:
  struct Step {
    enum class Kind { kBegin, kOperation, kCommit, kRollback };

    Kind kind = Kind::kOperation;
    Operation operation = {};
  };

  // All of it, even an error, may be told after Consistency::WhenReached(lsn).
  struct Outcome {
    absl::Status status = {};
    storage::Lsn lsn = 0;
    bool is_over = false;           // It was a commit or a rollback.
    storage::ReadResult read = {};  // Of a get.
    Versions versions = {};         // Of a commit, in the order of the keys.
  };

  // `consistency` must outlive the run. It gets its token before the first step, and its level just
  // before the commit.
  explicit TransactionRun(Consistency* consistency)
      : consistency_(*consistency), service_(consistency->service()) {}

  // Runs `step` when the token and the level allow it, and then `done`. Call it on a reader.
  void Take(Step step, absl::AnyInvocable<void(Outcome)> done);

  uint64_t operation_count() const { return operation_count_; }
  // What it keeps between two steps.
  size_t memory_bytes() const { return transaction_.has_value() ? transaction_->byte_count() : 0; }

 private:
  absl::Status Run(const Step& step, Behind behind, Outcome& outcome);
  absl::Status RunOperation(const Operation& operation, Behind behind, Outcome& outcome);
  absl::Status Commit(Outcome& outcome);

  Consistency& consistency_;
  const Service& service_;
  absl::optional<ReadView> view_;  // Of the moment at which the transaction began.
  absl::optional<storage::Transaction> transaction_;
  bool writes_ = false;
  uint64_t operation_count_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_TRANSACTION_RUN_H_
