#include "node/redis/turn.h"

#include <algorithm>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/redis/commands/errors.h"
#include "node/service/operation.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::Duration kTurnTimeMax = absl::Milliseconds(10);
constexpr size_t kTurnReplyBytesMax = 1 << 20;
constexpr absl::Duration kUpdateTimeMax = absl::Seconds(5);
// A large update may need a second attempt too.
constexpr absl::Duration kUpdateTimePerKey = absl::Milliseconds(1);
// Then the keys that a script has come across join its plan, so that it gets its turn at them.
constexpr int kUnplannedAttemptsMax = 2;

absl::Status NewPlanNeeded() { return absl::AbortedError("the update needs a new plan"); }

std::vector<std::string> RecordKeysOf(const Plan& plan, const KeyRules& rules) {
  std::vector<std::string> records;
  for (const std::string& key : plan.keys) {
    if (rules.ModeOf(key) != Mode::kSession) {
      records.push_back(key);
      continue;
    }
    for (std::string& each : Session::RecordKeysOf(key)) records.push_back(std::move(each));
  }
  return records;
}

bool CanConflict(const Plan& plan) {
  return plan.access == Access::kWrite ||
         (plan.keys.size() > 1 && (plan.has_script || plan.is_transaction));
}

}  // namespace

Turn::Turn(PortParts* parts, const PostToLoop* post, UpdateContext* context, std::string* replies,
           const std::function<bool()>* has_hung_up)
    : parts_(*parts),
      post_(*post),
      replies_(*replies),
      context_(*context),
      has_hung_up_(*has_hung_up),
      memory_(parts->gate),
      began_at_(parts->shared.Now()),
      admission_(parts->standing.Check(*parts->shared.service, began_at_)),
      pass_(parts->shared.group == nullptr ? Group::Pass() : parts->shared.group->Enter()),
      reading_(parts->shared.service, this),
      writing_(parts->shared.service, this),
      serial_(parts->shared.service, this) {
  writing_.SetLevel(absl::nullopt, Consistency::Use::kWrite);
  serial_.SetLevel(gossip::Level::kSerial, Consistency::Use::kWrite);
  admission_.Update(memory_.admission());
}

Turn::~Turn() {
  if (pass_.reign != 0) parts_.shared.group->Leave(pass_);
  parts_.last_written.Note(writing_.last_written());
  if (!ended_.empty())
    parts_.shared.counts.turn_durations.Add(absl::AbsDuration(parts_.shared.Now() - began_at_));
}

absl::optional<absl::Status> Turn::TryAtOnce(const Plan& plan,
                                             absl::FunctionRef<void(Update&)> attempt) {
  if (plan.has_script || plan.needs_disk || IsSerial(plan)) return absl::nullopt;
  if (plan.keys.empty()) {
    // It reads nothing, and is to work however the node is.
    Update update(parts_.shared.service, Update::Source::kGiven);
    attempt(update);
    return update.status();
  }
  absl::optional<KeyLatches::Hold> hold;
  if (plan.access == Access::kWrite || plan.keys.size() > 1)
    hold.emplace(&parts_.latches, plan.keys);
  const auto is_taken = [this](const std::string& key) { return parts_.queues.IsTaken(key); };
  if (CanConflict(plan) && std::any_of(plan.keys.begin(), plan.keys.end(), is_taken))
    return absl::nullopt;
  const auto result = TryUpdateAtOnce(ConsistencyFor(plan.access), context_, attempt);
  if (!result.has_value()) return absl::nullopt;
  if (result->ok()) Note(**result);
  return result->status();
}

void Turn::Run(Plan plan, std::function<void(Update&)> attempt, Then then) {
  const absl::Duration time_max = kUpdateTimeMax + kUpdateTimePerKey * plan.keys.size();
  running_ =
      Running{std::move(plan), std::move(attempt), std::move(then), parts_.shared.Now() + time_max};
  BeginUpdate();
}

void Turn::BeginUpdate() {
  Plan& plan = running_->plan;
  std::sort(plan.keys.begin(), plan.keys.end());
  plan.keys.erase(std::unique(plan.keys.begin(), plan.keys.end()), plan.keys.end());
  running_->is_serial = IsSerial(plan);
  if (running_->is_serial && plan.keys.size() > 1) {
    return OnLoop(std::move(running_->then))(Refusal(
        "CROSSSLOT a key of the mode serial cannot be used with another key; see --redis-keys"));
  }
  const auto begin = [this, &plan] {
    ServeUpdate(running_->is_serial ? serial_ : ConsistencyFor(plan.access),
                {.keys = RecordKeysOf(plan, *parts_.shared.rules),
                 .attempt = [this](Update& update) { AttemptUpdate(update); },
                 .context = &context_,
                 .run_on_worker = plan.has_script ? parts_.run_on_script_thread : nullptr,
                 .may_write = plan.access == Access::kWrite,
                 .deadline = running_->deadline},
                OnLoop([this](const absl::StatusOr<UpdateResult>& result) { EndUpdate(result); }));
  };
  if (CanConflict(plan)) running_->queued_keys.assign(plan.keys.begin(), plan.keys.end());
  // No record has the empty key, so its queue is that of the lists.
  if (running_->lists && (plan.keys.empty() || !plan.keys[0].empty()))
    running_->queued_keys.emplace_back();
  const auto enter = [this, begin] { parts_.queues.Enter(running_->queued_keys, begin); };
  running_->is_serial ? WhenSettled(enter) : enter();
}

void Turn::AttemptUpdate(Update& update) {
  Running& running = *running_;
  if (++running.attempt_count > kUnplannedAttemptsMax && !running.unplanned_keys.empty())
    return update.Fail(NewPlanNeeded());
  running.unplanned_keys.clear();
  running.attempt(update);
  // A node with a debt has fetched only the keys of the plan.
  if (!running.unplanned_keys.empty() && update.has_only_named_keys()) update.Fail(NewPlanNeeded());
}

void Turn::AnnounceKey(const std::string& key, Update& update) {
  Running& running = *running_;
  if (std::binary_search(running.plan.keys.begin(), running.plan.keys.end(), key) ||
      update.is_in_vain())
    return;
  update.Fail(CheckKeySize(key, update.limits()));
  running.unplanned_keys.insert(key);
  if (running.is_serial || parts_.shared.rules->ModeOf(key) == Mode::kSerial)
    update.Fail(NewPlanNeeded());
}

void Turn::AnnounceListing(Update& update) {
  // A provisional attempt is repeated whatever its error, and then comes here again.
  if (running_->plan.access == Access::kWrite && update.counts() &&
      !std::exchange(running_->lists, true))
    update.Fail(NewPlanNeeded());
}

void Turn::EndUpdate(const absl::StatusOr<UpdateResult>& result) {
  Running& running = *running_;
  parts_.queues.Leave(std::exchange(running.queued_keys, {}));
  if (absl::IsAborted(result.status()) && result.status() == NewPlanNeeded()) {
    for (const std::string& key : std::exchange(running.unplanned_keys, {}))
      running.plan.keys.push_back(key);
    running.attempt_count = 0;
    return BeginUpdate();
  }
  if (result.ok()) Note(*result);
  std::exchange(running_, absl::nullopt)->then(result.status());
}

void Turn::Note(const UpdateResult& result) {
  current_ = {std::max(current_.lsn, result.lsn),
              current_.has_written || result.has_written || result.adopts_reads};
  adopts_reads_ = adopts_reads_ || result.adopts_reads;
  lsn_ = std::max(lsn_, result.lsn);
  spread_ = std::max(spread_, result.spread);
  if (!result.follows_other_node) return;
  ++parts_.shared.counts.other_writer_count;
  parts_.shared.notices.NoteOtherWriter(began_at_);
}

void Turn::EndReply(absl::string_view command, const absl::Status& status, size_t queued_count) {
  PortCounts& counts = parts_.shared.counts;
  const size_t begin = ended_.empty() ? 0 : ended_.back().end;
  if (has_fallen_silent_ || (!status.ok() && HasJustLostItsReign(status))) {
    has_fallen_silent_ = needs_other_node_ = true;
    return replies_.resize(begin);
  }
  if (!status.ok()) {
    Reply reply(&replies_, Protocol::kResp2, begin);
    Conclude(status, reply, queued_count);
    parts_.shared.NoteRefusal(command, status);
    needs_other_node_ = needs_other_node_ || NeedsOtherNode(status) || is_gone();
  }
  counts.command_count.fetch_add(1, std::memory_order_relaxed);
  if (!status.ok() || replies_[begin] == '-') ++counts.error_count;
  memory_.EndCommand(replies_.size() - begin);
  ended_.push_back({replies_.size(), queued_count, std::exchange(current_, {})});
}

// Clients try again when a connection closes, as after a Sentinel's failover, but many take an
// error for a missing key.
bool Turn::HasJustLostItsReign(const absl::Status& error) const {
  const Group* const group = parts_.shared.group;
  return group != nullptr &&
         (group->HasEnded(pass_) ||
          (NeedsOtherNode(error) && !group->is_active() && group->was_active_lately()));
}

void Turn::Acknowledge() {
  const base::Version& last = writing_.last_written();
  if (pass_.reign == 0 || last.hlc == 0 || !waited_.ok() ||
      parts_.shared.group->Acknowledge(pass_, last))
    return;
  Revoke(absl::UnavailableError("the node has become a standby meanwhile"));
  needs_other_node_ = true;
}

// A turn takes no further command after kTurnTimeMax, so its age is about that of its last command.
bool Turn::is_gone() const {
  if (pass_.reign != 0 && parts_.shared.group->HasEnded(pass_)) return true;
  return parts_.shared.service->DistrustsHalfClose(std::max(age(), held_up_)) && has_hung_up_();
}

absl::Duration Turn::age() const { return parts_.shared.Now() - began_at_; }

bool Turn::is_full() const {
  if (has_fallen_silent_) return true;
  if (ended_.empty()) return false;
  return replies_.size() >= kTurnReplyBytesMax ||
         absl::AbsDuration(parts_.shared.service->host->Now() - began_at_) > kTurnTimeMax;
}

void Turn::Await(absl::AnyInvocable<void()> then) {
  AwaitSoFar([this, then = std::move(then)](const absl::Status& waited) mutable {
    if (!waited.ok()) Revoke(waited);
    then();
  });
}

void Turn::AwaitSoFar(Then then) {
  Then end = OnLoop([this, then = std::move(then)](const absl::Status& reached) mutable {
    waited_.Update(reached);
    then(waited_);
  });
  if (spread_ != Spread::kNone) {
    end = [this, spread = std::exchange(spread_, Spread::kNone),
           end = std::move(end)](const absl::Status& reached) mutable {
      if (!reached.ok()) return end(reached);
      AwaitSpread(writing_, lsn_, spread,
                  [end = std::move(end)]() mutable { end(absl::OkStatus()); });
    };
  }
  adopts_reads_ ? writing_.WhenTokenReached(/*doubted=*/{}, std::move(end))
                : writing_.WhenReached(lsn_, std::move(end));
}

void Turn::WhenSettled(absl::AnyInvocable<void()> next) {
  if (is_settled()) return next();
  AwaitSoFar([next = std::move(next)](const absl::Status&) mutable { next(); });
}

bool Turn::IsSerial(const Plan& plan) const {
  return std::any_of(plan.keys.begin(), plan.keys.end(), [this](const std::string& key) {
    return parts_.shared.rules->ModeOf(key) == Mode::kSerial;
  });
}

void Turn::Revoke(const absl::Status& why) {
  const storage::Lsn durable_lsn = parts_.shared.service->replica->store().durable_lsn();
  // The cause of a failed disk may name a key's hash, which a limited client must not see.
  const absl::Status told =
      lsn_ > durable_lsn ? absl::UnavailableError("the node's disk has not taken a write") : why;
  const std::string old = std::exchange(replies_, "");
  size_t begin = 0;
  for (const auto& [end, queued_count, result] : ended_) {
    Reply reply(&replies_, Protocol::kResp2);
    reply.Append(absl::string_view(old).substr(0, end).substr(std::exchange(begin, end)));
    if (!result.has_written && result.lsn <= durable_lsn) continue;
    const absl::Status error = result.has_written ? InDoubtError(told) : told;
    Conclude(error, reply, queued_count);
    parts_.shared.NoteRefusal("", error);
    ++parts_.shared.counts.error_count;
  }
}

}  // namespace slipstream::node::redis
