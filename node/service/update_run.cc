#include "node/service/update_run.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/service/current_keys.h"
#include "node/service/key_calls.h"
#include "node/service/level_read.h"
#include "node/store/scope.h"
#include "storage/io/nonblocking.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kBriefWait = absl::Milliseconds(500);
constexpr absl::Duration kChangeWait = absl::Seconds(2);
constexpr absl::Duration kRecentWriteAgeMax = absl::Seconds(1);

absl::Duration BriefWait(const Service& service) {
  return gossip::TimeoutOver(service.replica->round_trip_max(), kBriefWait);
}

absl::Duration ChangeWait(const Service& service) {
  return gossip::TimeoutOver(service.replica->round_trip_max(), kChangeWait);
}

// While the members enter a new epoch none of them votes, but that is no partition.
bool IsMajorityComing(const Service& service) {
  return !service.replica->CheckLevel(gossip::Level::kQuorum).ok() &&
         service.replica->view()->is_changing;
}

// Returns `level` if it can be had, or else the next lower one that can.
gossip::Level LevelAtHand(const Service& service, gossip::Level level) {
  for (const gossip::Level each : {level, gossip::Level::kQuorum}) {
    if (service.replica->CheckLevel(each).ok()) return each;
  }
  return gossip::Level::kOne;
}

bool FollowsOtherNode(const Update& update, base::ActorId own) {
  bool follows = false;
  update.VisitVersions([&](const base::Version& read) {
    follows = follows || (read.hlc != 0 && read.actor != own &&
                          update.now() - base::TimeFromHlc(read.hlc) < kRecentWriteAgeMax);
  });
  return follows;
}

Reading ReadingOf(const Consistency& consistency) {
  return consistency.use() == Consistency::Use::kWrite ? Reading::kForWrite : Reading::kForAnswer;
}

absl::Status KeyBusyError() {
  return base::WithReason(absl::ResourceExhaustedError("other writes kept the key busy"),
                          base::kReasonTooBusy);
}

bool HasMetOtherWrite(const absl::Status& status) {
  return absl::IsAborted(status) && base::ReasonOf(status) == base::kReasonTransactionConflict;
}

absl::StatusOr<UpdateResult> CommitHere(const Update& update, Consistency& consistency) {
  SLIP_RETURN_IF_ERROR(update.status());
  SLIP_ASSIGN_OR_RETURN(const storage::WriteResult written, update.Commit(consistency.client()));
  if (update.has_written()) consistency.NoteWritten(written.versions, written.bytes);
  const bool adopts_reads = !update.has_written() && consistency.level() != gossip::Level::kOne;
  if (adopts_reads)
    update.VisitVersions([&](const base::Version& read) { consistency.NoteRead(read); });
  UpdateResult result{written.lsn, update.has_written(), adopts_reads};
  if (!update.has_written() || !consistency.service().replica->has_peers()) return result;
  result.spread = update.spread();
  result.follows_other_node = FollowsOtherNode(update, consistency.last_written().actor);
  return result;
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
    if (consistency_.is_serial() || (consistency_.IsMet() && !consistency_.Read().reads_through()))
      return Schedule();
    const std::vector<absl::string_view> keys(request_.keys.begin(), request_.keys.end());
    auto go_on = [run = shared_from_this()](absl::StatusOr<Behind> behind) {
      if (!behind.ok()) return run->done_(behind.status());
      run->behind_ = *behind;
      run->request_.run_on_worker ? run->Schedule() : run->Attempt();
    };
    WhenKeysAreCurrent(consistency_, keys, Consistency::Use::kWrite, std::move(go_on));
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
    if (request_.run_on_worker) return request_.run_on_worker(std::move(attempt));
    request_.may_write ? service_.host->RunOnWriter(std::move(attempt))
                       : service_.host->RunOnReader(std::move(attempt));
  }

  void Attempt() {
    if (is_overdue()) return done_(KeyBusyError());
    consistency_.is_serial() ? AttemptSerially() : AttemptHere();
  }

  void AttemptHere() {
    Update update(&service_, Update::Source::kDisk, request_.context, behind_,
                  ReadingOf(consistency_));
    request_.attempt(update);
    if (update.is_provisional()) return BeginQuestion(update);
    const absl::StatusOr<UpdateResult> result = CommitHere(update, consistency_);
    HasMetOtherWrite(result.status()) ? Schedule() : done_(result);
  }

  void BeginQuestion(const Update& update) {
    UpdateContext& context = *request_.context;
    unasked_keys_ = update.unasked_keys();
    unasked_level_ = update.unasked_level();
    for (std::string& key : context.later_keys()) {
      if (context.questions[key].asked < unasked_level_) unasked_keys_.insert(std::move(key));
    }
    for (const std::string& key : unasked_keys_) context.questions[key].asked = unasked_level_;
    asks_until_ =
        std::min(service_.host->Now() + ChangeWait(service_), request_.deadline - kBriefWait);
    AskOn();
  }

  // Such a read brings this node's copy up to date. Without a majority, the copy is the best there
  // is.
  void AskOn() {
    const absl::Duration left = asks_until_ - service_.host->Now();
    if (left > absl::ZeroDuration() && IsMajorityComing(service_)) {
      auto go_on = [self = shared_from_this()](const absl::Status&, auto) { self->AskOnReader(); };
      return service_.Await({.level = gossip::Level::kQuorum, .timeout = left, .done = go_on});
    }
    const gossip::Level level = LevelAtHand(service_, unasked_level_);
    if (level == gossip::Level::kOne) return Schedule();
    std::vector<std::string> keys;
    while (!unasked_keys_.empty() && keys.size() < kFetchKeyIdsMax)
      keys.push_back(std::move(unasked_keys_.extract(unasked_keys_.begin()).value()));
    auto take = [self = shared_from_this(), keys, level](const QuorumRead::Outcome& outcome) {
      self->TakeAnswer(keys, level, outcome.status());
    };
    // A silent member whose last answer was late must not use up the time of the command.
    const absl::Duration timeout = std::clamp(left, kBriefWait / 2, BriefWait(service_));
    ReadOnce(service_, std::move(keys), level, timeout, std::move(take));
  }

  void AskOnReader() { service_.host->RunOnReader(Step(&UpdateRun::AskOn)); }

  void TakeAnswer(const std::vector<std::string>& keys, gossip::Level level,
                  const absl::Status& status) {
    if (status.ok()) {
      for (const std::string& key : keys) request_.context->questions[key].answered = level;
      return unasked_keys_.empty() ? Schedule() : AskOnReader();
    }
    if (service_.host->Now() >= asks_until_) return Schedule();
    if (!IsScopeChange(status) && !IsMajorityComing(service_)) {
      if (level == gossip::Level::kQuorum) return Schedule();
      unasked_level_ = gossip::Level::kQuorum;
    }
    unasked_keys_.insert(keys.begin(), keys.end());
    AskOnReader();
  }

  void AttemptSerially() {
    Update update(&service_, Update::Source::kGiven, request_.context);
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
  Behind behind_ = consistency_.behind();
  std::set<std::string> unasked_keys_;
  gossip::Level unasked_level_ = gossip::Level::kOne;
  absl::Time asks_until_;  // No failed question is repeated later.
  absl::optional<storage::ReadResult> serial_read_;
};

}  // namespace

absl::optional<absl::StatusOr<UpdateResult>> TryUpdateAtOnce(
    Consistency& consistency, const UpdateContext& context,
    absl::FunctionRef<void(Update&)> attempt) {
  const Service& service = consistency.service();
  if (consistency.is_serial() || !consistency.IsMet()) return absl::nullopt;
  // With a debt it lacks each read, so only a blind write gets through here.
  Update update(&service, Update::Source::kMemory, &context, consistency.behind(),
                ReadingOf(consistency));
  attempt(update);
  if (update.is_provisional()) return absl::nullopt;
  const storage::Nonblocking nonblocking;
  absl::StatusOr<UpdateResult> result = CommitHere(update, consistency);
  if (HasMetOtherWrite(result.status()) || storage::IsWouldBlock(result.status()))
    return absl::nullopt;
  return result;
}

void ServeUpdate(Consistency& consistency, UpdateRequest request, Done<UpdateResult> done) {
  std::make_shared<UpdateRun>(&consistency, std::move(request), std::move(done))->Start();
}

void AwaitSpread(const Consistency& consistency, storage::Lsn lsn, Spread spread,
                 absl::AnyInvocable<void()> then) {
  const Service& service = consistency.service();
  const bool is_coming = IsMajorityComing(service);
  gossip::Wait wait{
      .token = {consistency.last_written()},
      .level = is_coming ? gossip::Level::kQuorum : LevelAtHand(service, gossip::Level::kQuorum),
      .timeout = is_coming ? ChangeWait(service) : BriefWait(service),
      .needs_all_present = spread == Spread::kAllReachable};
  if (wait.level == gossip::Level::kOne && !wait.needs_all_present) return then();
  wait.done = [then = std::move(then)](const absl::Status&, auto) mutable { then(); };
  service.host->RunWhenDurable(
      service.replica->store().LevelLsn(lsn),
      [&service, wait = std::move(wait)](const absl::Status& durable) mutable {
        durable.ok() ? service.Await(std::move(wait)) : wait.done(durable, {});
      });
}

}  // namespace slipstream::node
