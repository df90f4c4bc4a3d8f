#include "node/service/update_run.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/service/current_keys.h"
#include "node/service/key_calls.h"
#include "node/service/level_read.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kPreferredMajorityWait = absl::Milliseconds(500);

absl::Status KeyBusyError() {
  return base::WithReason(absl::ResourceExhaustedError("other writes kept the key busy"),
                          base::kReasonTooBusy);
}

bool HasMetOtherWrite(const absl::Status& status) {
  return absl::IsAborted(status) && base::ReasonOf(status) == base::kReasonTransactionConflict;
}

absl::StatusOr<UpdateResult> CommitHere(const Update& update, Consistency& consistency) {
  SLIP_RETURN_IF_ERROR(update.status());
  SLIP_ASSIGN_OR_RETURN(const storage::WriteResult written, update.Commit());
  if (update.has_written()) consistency.NoteWritten(written.versions, written.bytes);
  const bool adopts_reads = !update.has_written() && consistency.level() != gossip::Level::kOne;
  if (adopts_reads)
    update.VisitVersions([&](const base::Version& read) { consistency.NoteRead(read); });
  return UpdateResult{written.lsn, update.has_written(), adopts_reads};
}

// Shared by its steps, which follow each other.
class UpdateRun : public std::enable_shared_from_this<UpdateRun> {
 public:
  UpdateRun(Consistency* consistency, UpdateRequest request, Done<UpdateResult> done)
      : consistency_(*consistency),
        service_(consistency->service()),
        request_(std::move(request)),
        done_(std::move(done)) {}

  void Start() {
    if (is_overdue()) return done_(KeyBusyError());
    if (consistency_.is_serial()) return Schedule();
    const std::vector<absl::string_view> keys(request_.keys.begin(), request_.keys.end());
    WhenKeysAreCurrent(consistency_, keys, Consistency::Use::kWrite,
                       Step(request_.run_on_worker ? &UpdateRun::Schedule : &UpdateRun::Attempt));
  }

 private:
  bool is_overdue() const { return service_.host->Now() > request_.deadline; }

  Then Step(void (UpdateRun::*next)()) {
    return [run = shared_from_this(), next](const absl::Status& status) {
      status.ok() ? (*run.*next)() : run->done_(status);
    };
  }

  void Schedule() {
    Then attempt = Step(&UpdateRun::Attempt);
    request_.run_on_worker ? request_.run_on_worker(std::move(attempt))
                           : service_.host->RunOnReader(std::move(attempt));
  }

  void Attempt() {
    if (is_overdue()) return done_(KeyBusyError());
    consistency_.is_serial() ? AttemptSerially() : AttemptHere();
  }

  void AttemptHere() {
    Update update(&service_, Update::Source::kDisk, majority_);
    request_.attempt(update);
    if (update.lacks_read()) return ReadMajority();
    const absl::StatusOr<UpdateResult> result = CommitHere(update, consistency_);
    if (HasMetOtherWrite(result.status())) return Schedule();
    if (!result.ok() || !update.prefers_majority_write() || !HasMajority()) return done_(result);
    // The write stands, however these waits end. The caller's own wait meets a fault of the disk.
    const auto end = [run = shared_from_this(), result](const auto&...) { run->done_(result); };
    service_.host->RunWhenDurable(service_.replica->store().LevelLsn(result->lsn),
                                  [this, end](const absl::Status& durable) {
                                    if (!durable.ok()) return end();
                                    service_.Await({.token = {consistency_.last_written()},
                                                    .level = gossip::Level::kQuorum,
                                                    .timeout = MajorityWait(),
                                                    .done = end});
                                  });
  }

  // That read brings this node's copy up to date. If it fails, the copy is the best there is.
  void ReadMajority() {
    majority_ = Update::Majority::kAsked;
    if (!HasMajority()) return Schedule();
    std::vector<std::string> keys = request_.keys;
    keys.resize(std::min(keys.size(), kFetchKeyIdsMax));
    ReadOnce(service_, std::move(keys), gossip::Level::kQuorum, MajorityWait(),
             [run = shared_from_this()](const QuorumRead::Outcome&) { run->Schedule(); });
  }

  bool HasMajority() const {
    return service_.replica->has_peers() && service_.replica->Admits({}, gossip::Level::kQuorum);
  }

  absl::Duration MajorityWait() const {
    return gossip::TimeoutOver(service_.replica->round_trip_max(), kPreferredMajorityWait);
  }

  void AttemptSerially() {
    Update update(&service_, Update::Source::kGiven, Update::Majority::kAsked);
    if (serial_read_.has_value()) update.Give(request_.keys[0], *std::exchange(serial_read_, {}));
    request_.attempt(update);
    if (update.lacks_read()) return ReadSerially();
    if (!update.status().ok()) return done_(update.status());
    if (!update.has_written()) return done_(UpdateResult());
    ServeCommand(consistency_, update.AsCommand(),
                 [run = shared_from_this()](const absl::StatusOr<CommandResult>& result) {
                   if (HasMetOtherWrite(result.status())) return run->Schedule();
                   result.ok() ? run->done_(UpdateResult()) : run->done_(result.status());
                 });
  }

  void ReadSerially() {
    ServeGet(consistency_, request_.keys[0],
             [run = shared_from_this()](absl::StatusOr<storage::ReadResult> read) {
               if (!read.ok()) return run->done_(read.status());
               run->serial_read_ = *std::move(read);
               run->Schedule();
             });
  }

  Consistency& consistency_;
  const Service& service_;
  const UpdateRequest request_;
  Done<UpdateResult> done_;
  Update::Majority majority_ = Update::Majority::kNotAsked;
  absl::optional<storage::ReadResult> serial_read_;
};

}  // namespace

absl::optional<absl::StatusOr<UpdateResult>> TryUpdateAtOnce(
    Consistency& consistency, absl::FunctionRef<void(Update&)> attempt) {
  const Service& service = consistency.service();
  if (consistency.is_serial() || service.replica->reads_through() || !consistency.IsMet())
    return absl::nullopt;
  Update update(&service, Update::Source::kMemory, Update::Majority::kNotAsked);
  attempt(update);
  if (update.lacks_read() || (update.prefers_majority_write() && service.replica->has_peers()))
    return absl::nullopt;
  absl::StatusOr<UpdateResult> result = CommitHere(update, consistency);
  if (HasMetOtherWrite(result.status())) return absl::nullopt;
  return result;
}

void ServeUpdate(Consistency& consistency, UpdateRequest request, Done<UpdateResult> done) {
  std::make_shared<UpdateRun>(&consistency, std::move(request), std::move(done))->Start();
}

}  // namespace slipstream::node
