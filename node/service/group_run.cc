#include "node/service/group_run.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/service/current_keys.h"
#include "storage/io/nonblocking.h"

namespace slipstream::node {

absl::Status GroupRun::Check(absl::Span<const Operation> operations, const Service& service,
                             const Grants& grants) {
  SLIP_RETURN_IF_ERROR(CheckBatch(operations, service.limits()));
  return CheckGrants(operations, grants);
}

GroupRun::GroupRun(Consistency* consistency, std::vector<Operation> operations)
    : consistency_(*consistency),
      service_(consistency->service()),
      operations_(std::move(operations)) {
  results_.reserve(operations_.size());
  if (AccessFor(operations_) == Access::kRead) consistency_.DropLevel();
}

bool GroupRun::RunAtOnce() {
  const storage::Nonblocking nonblocking;
  if (!consistency_.IsMet()) return false;
  ReadView view = consistency_.Read();
  return KeysToReadThrough(view).empty() && Run(Reads::kInMemory, std::move(view));
}

void GroupRun::RunRest(Then then) {
  Then run = [this, then = std::move(then)](const absl::Status& status) mutable {
    if (status.ok()) Run(Reads::kAlsoFromDisk, absl::nullopt);
    then(status);
  };
  const auto use =
      AccessFor(operations_) == Access::kRead ? Consistency::Use::kRead : Consistency::Use::kWrite;
  const std::vector<absl::string_view> keys = KeysToReadThrough(consistency_.Read());
  // A group that has begun is not refused halfway.
  if (!results_.empty() || (consistency_.IsMet() && keys.empty())) {
    return use == Consistency::Use::kRead ? service_.host->RunOnReader(std::move(run))
                                          : service_.host->RunOnWriter(std::move(run));
  }
  auto go_on = [this, run = std::move(run)](absl::StatusOr<Behind> behind) mutable {
    if (behind.ok()) {
      behind_ = *behind;
      return run(absl::OkStatus());
    }
    // Puts and deletes go on if only the debt is in the way.
    consistency_.IsMet() ? RefuseGets(behind.status()) : Refuse(behind.status());
    service_.host->RunOnReader(std::move(run));
  };
  WhenKeysAreCurrent(consistency_, keys, use, std::move(go_on));
}

void GroupRun::RefuseGets(const absl::Status& status) {
  for (Operation& operation : operations_) {
    if (operation.kind == Operation::Kind::kGet) operation.error.Update(status);
  }
}

void GroupRun::Refuse(const absl::Status& status) {
  results_.resize(operations_.size(), {.status = status});
}

std::vector<OperationResult> GroupRun::TakeResults() {
  operations_ = std::vector<Operation>();
  gathered_ = std::vector<storage::Mutation>();
  for (OperationResult& result : results_) {
    if (!result.status.ok()) result.status = consistency_.client().grants().Conceal(result.status);
  }
  return std::move(results_);
}

bool GroupRun::Run(Reads reads, absl::optional<ReadView> view) {
  while (results_.size() < operations_.size()) {
    const Operation& operation = operations_[results_.size()];
    // What the engine would say, but of one operation: it refuses a run of writes as a whole.
    if (absl::Status status = CheckOperation(operation, service_.limits()); !status.ok()) {
      results_.push_back({.status = std::move(status)});
      continue;
    }
    if (operation.kind != Operation::Kind::kGet) {
      Gather(operation);
      view.reset();
      continue;
    }
    if (!WriteGathered()) return false;  // So that the get sees them.
    if (!view.has_value()) view.emplace(service_.Read(behind_));
    if (auto known = view->GetInMemory(operation.key)) {
      AnswerGet(*std::move(known));
    } else if (reads == Reads::kInMemory) {
      return false;
    } else {
      GetConsecutive();
      view.reset();
    }
  }
  return WriteGathered();
}

std::vector<absl::string_view> GroupRun::KeysToReadThrough(const ReadView& view) const {
  std::vector<absl::string_view> keys;
  if (!view.reads_through()) return keys;
  for (const Operation& operation : operations_) {
    if (operation.kind == Operation::Kind::kGet) keys.push_back(operation.key);
  }
  return keys;
}

void GroupRun::Gather(const Operation& operation) {
  if (!service_.mirrored.empty()) {
    const absl::Status writable = service_.CheckWritable(operation.key);
    if (!writable.ok()) return results_.push_back({.status = writable});
  }
  // Only a time to live needs the clock.
  const absl::StatusOr<storage::Mutation> mutation =
      MutationOf(operation, operation.ttl.has_value() ? service_.host->Now() : absl::UnixEpoch());
  if (mutation.ok()) {
    gathered_.push_back(*mutation);
    written_.push_back(results_.size());
  }
  results_.push_back({.status = mutation.status()});
}

bool GroupRun::WriteGathered() {
  if (gathered_.empty()) return true;
  const absl::StatusOr<storage::WriteResult> result =
      service_.Write(&consistency_.client(), gathered_, storage::Atomicity::kEach);
  const size_t first = written_.size() - gathered_.size();
  for (size_t index = 0; index < gathered_.size(); ++index) {
    OperationResult& outcome = results_[written_[first + index]];
    outcome.status = result.status();
    if (result.ok()) outcome.version = result->versions[index];
  }
  gathered_.clear();
  if (!result.ok()) {
    const bool would_block = storage::IsWouldBlock(result.status());
    if (would_block) results_.resize(written_[first]);
    written_.resize(first);
    return !would_block;
  }
  lsn_ = std::max(lsn_, result->lsn);
  consistency_.NoteWritten(result->versions, result->bytes);
  return true;
}

// Does the next operation, which is a get, and those that follow as long as they are gets.
void GroupRun::GetConsecutive() {
  std::vector<absl::string_view> keys;
  for (const Operation& operation : absl::MakeConstSpan(operations_).subspan(results_.size())) {
    const bool gets = operation.kind == Operation::Kind::kGet;
    if (!gets || !CheckOperation(operation, service_.limits()).ok()) break;
    keys.push_back(operation.key);
  }
  for (absl::StatusOr<storage::ReadResult>& read :
       service_.Read(behind_).GetMany(keys, kAnswerBytesMax)) {
    read.ok() ? AnswerGet(*std::move(read)) : results_.push_back({.status = read.status()});
  }
}

void GroupRun::AnswerGet(storage::ReadResult read) {
  lsn_ = std::max(lsn_, read.lsn);
  consistency_.NoteRead(read.version);
  if (read.found && value_bytes_ > 0 && value_bytes_ + read.value.size() > kAnswerBytesMax) {
    const absl::Status full = absl::ResourceExhaustedError(
        absl::StrCat("the group's answer is full: ", value_bytes_, " bytes, of ", kAnswerBytesMax,
                     "; get the rest in another group"));
    return results_.push_back({.status = base::WithReason(full, base::kReasonAnswerSize)});
  }
  value_bytes_ += read.value.size();
  results_.push_back(
      {.is_absent = !read.found, .version = read.version, .value = std::move(read.value)});
}

}  // namespace slipstream::node
