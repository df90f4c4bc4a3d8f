#include "node/redis/turn.h"

#include <algorithm>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::Duration kTurnTimeMax = absl::Milliseconds(10);
constexpr size_t kUncountedReplyBytesMax = 64 << 10;
constexpr size_t kTurnReplyBytesMax = 1 << 20;
constexpr absl::Duration kUpdateTimeMax = absl::Seconds(5);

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

Turn::Turn(PortParts* parts, std::string* replies)
    : parts_(*parts),
      replies_(*replies),
      ticket_(parts->gate->Enter()),
      began_at_(parts->shared.service->host->Now()),
      reading_(parts->shared.service, this),
      writing_(parts->shared.service, this),
      serial_(parts->shared.service, this) {
  writing_.SetLevel(absl::nullopt, Consistency::Use::kWrite);
  serial_.SetLevel(gossip::Level::kSerial, Consistency::Use::kWrite);
}

absl::optional<absl::Status> Turn::TryAtOnce(const Plan& plan,
                                             absl::FunctionRef<void(Update&)> attempt) {
  if (plan.has_script || IsSerial(plan)) return absl::nullopt;
  if (plan.keys.empty()) {
    // It reads nothing, and is to work however the node is.
    Update update(parts_.shared.service, Update::Source::kGiven, Update::Majority::kAsked);
    attempt(update);
    return update.status();
  }
  const auto is_taken = [this](const std::string& key) { return parts_.queues.is_taken(key); };
  if (CanConflict(plan) && std::any_of(plan.keys.begin(), plan.keys.end(), is_taken))
    return absl::nullopt;
  const auto result = TryUpdateAtOnce(ConsistencyFor(plan.access), attempt);
  if (!result.has_value()) return absl::nullopt;
  if (result->ok()) Note(**result);
  return result->status();
}

void Turn::Run(Plan plan, std::function<void(Update&)> attempt, Then then) {
  std::sort(plan.keys.begin(), plan.keys.end());
  plan.keys.erase(std::unique(plan.keys.begin(), plan.keys.end()), plan.keys.end());
  const bool is_serial = IsSerial(plan);
  if (is_serial && plan.keys.size() > 1) {
    return parts_.OnPort(std::move(then))(Error(
        "CROSSSLOT a key of the mode serial cannot be used with another key; see --redis-keys"));
  }
  UpdateRequest request{.keys = RecordKeysOf(plan, *parts_.shared.rules),
                        .attempt = std::move(attempt),
                        .deadline = parts_.shared.service->host->Now() + kUpdateTimeMax};
  if (plan.has_script) request.run_on_worker = parts_.run_on_script_thread;
  if (!CanConflict(plan)) plan.keys.clear();
  auto end = [this, queued_keys = plan.keys,
              then = std::move(then)](absl::StatusOr<UpdateResult> result) mutable {
    parts_.queues.Leave(queued_keys);
    if (result.ok()) Note(*result);
    then(result.status());
  };
  auto begin = [&consistency = is_serial ? serial_ : ConsistencyFor(plan.access),
                request = std::move(request), done = parts_.OnPort(std::move(end))]() mutable {
    ServeUpdate(consistency, std::move(request), std::move(done));
  };
  auto enter = [this, keys = std::move(plan.keys), begin = std::move(begin)]() mutable {
    parts_.queues.Enter(keys, std::move(begin));
  };
  is_serial ? WhenSettled(std::move(enter)) : enter();
}

absl::Status Turn::HoldReply(const Reply& reply) {
  if (reply.size() <= kUncountedReplyBytesMax) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(CheckSize(reply));
  return ticket_->HoldBytes(reply.size());
}

void Turn::Note(const UpdateResult& result) {
  current_ = {std::max(current_.lsn, result.lsn),
              current_.has_written || result.has_written || result.adopts_reads};
  adopts_reads_ = adopts_reads_ || result.adopts_reads;
  lsn_ = std::max(lsn_, result.lsn);
}

void Turn::EndReply() {
  parts_.command_count.fetch_add(1, std::memory_order_relaxed);
  const absl::string_view reply =
      absl::string_view(replies_).substr(ended_.empty() ? 0 : ended_.back().end);
  if (reply[0] == '-') {
    ++parts_.error_count;
    if (absl::StartsWith(reply, "-LOADING ")) needs_other_node_ = true;
  }
  ended_.push_back({replies_.size(), std::exchange(current_, {})});
}

bool Turn::is_full() const {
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
  Then end = parts_.OnPort([this, then = std::move(then)](const absl::Status& reached) mutable {
    waited_.Update(reached);
    then(waited_);
  });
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
  const storage::Lsn durable_lsn = parts_.shared.service->replica->engine().durable_lsn();
  // The cause of a failed disk may name a key's hash, which a limited client must not see.
  const absl::Status told =
      lsn_ > durable_lsn ? absl::UnavailableError("the node's disk has not taken a write") : why;
  const std::string old = std::exchange(replies_, "");
  size_t begin = 0;
  for (const auto& [end, result] : ended_) {
    Reply reply(&replies_, Protocol::kResp2);
    reply.Append(absl::string_view(old).substr(0, end).substr(std::exchange(begin, end)));
    if (!result.has_written && result.lsn <= durable_lsn) continue;
    Conclude(result.has_written ? InDoubtError(told) : told, reply);
    ++parts_.error_count;
  }
}

}  // namespace slipstream::node::redis
