#include "node/redis/plain_calls.h"

#include <limits>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/error_reason.h"
#include "base/ttl.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/expiry.h"
#include "node/service/command_run.h"
#include "node/service/key_calls.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kGroupBytesMax = 1 << 20;
// Those beyond a full answer are read again, so they are few.
constexpr size_t kGroupGetsMax = 32;
// So many sets take longer than a change of thread, and other connections need not wait for them.
constexpr size_t kLongWriteSetsMin = 8;

absl::optional<Operation> WithExpiry(Operation put, absl::string_view word,
                                     absl::optional<TimeForm> form, const Service& service) {
  const int64_t number = ParseInteger(word).value_or(0);
  if (!form.has_value() || !form->is_relative || number <= 0 ||
      number > absl::ToInt64Milliseconds(base::kTtlMax) / form->unit_ms)
    return absl::nullopt;
  put.expires_at_ms = absl::ToUnixMillis(service.host->Now()) + number * form->unit_ms;
  return put;
}

// Its key lacks the prefix.
absl::optional<Operation> PlainOperationOf(Words words, const Service& service) {
  const auto is = [words](absl::string_view name, size_t count) {
    return words.size() == count && absl::EqualsIgnoreCase(words[0], name);
  };
  if (is("get", 2)) return Operation{.kind = Operation::Kind::kGet, .key = words[1]};
  if (is("set", 3)) return Operation{.key = words[1], .value = words[2]};
  if (is("set", 5))
    return WithExpiry({.key = words[1], .value = words[2]}, words[4], TimeFormNamed(words[3]),
                      service);
  if (is("setex", 4))
    return WithExpiry({.key = words[1], .value = words[3]}, words[2], kEx, service);
  return absl::nullopt;
}

}  // namespace

bool PlainGroup::Add(Words words) {
  const Shared& shared = turn_.parts().shared;
  absl::optional<Operation> operation = PlainOperationOf(words, *shared.service);
  if (!operation.has_value() || TypeOf(operation->value) != Type::kString) return false;
  const Access access = AccessFor({&*operation, 1});
  const size_t key_begin = keys_.size();
  absl::StrAppend(&keys_, shared.rules->databases().at(client_.database), operation->key);
  const absl::string_view key = operation->key = absl::string_view(keys_).substr(key_begin);
  bytes_ += key.size() + operation->value.size();
  const size_t count_max =
      access == Access::kRead ? kGroupGetsMax : shared.service->limits().batch_operations_max;
  if (!operations_.empty() &&
      (access != access_ || bytes_ > kGroupBytesMax || operations_.size() == count_max))
    return false;
  const Identity& identity = client_.user->identity;
  if (shared.rules->ModeOf(key) != Mode::kLocal || !MayDo(identity.role, access) ||
      !identity.grants.CheckKey(key, access).ok())
    return false;
  if (access == Access::kWrite && turn_.parts().queues.IsTaken(key)) return false;
  access_ = access;
  operations_.push_back(*std::move(operation));
  return true;
}

bool PlainGroup::RunAtOnce() {
  // The keys may have moved while they grew.
  absl::string_view rest = keys_;
  for (Operation& each : operations_) {
    each.key = rest.substr(0, each.key.size());
    rest.remove_prefix(each.key.size());
  }
  is_long_write_ = access_ == Access::kWrite && operations_.size() >= kLongWriteSetsMin;
  run_.emplace(&turn_.ConsistencyFor(access_), std::move(operations_));
  return !is_long_write_ && run_->RunAtOnce();
}

void PlainGroup::RunRest(absl::AnyInvocable<void()> then) {
  Then end = turn_.OnLoop([this, then = std::move(then)](const absl::Status& status) mutable {
    if (!status.ok()) run_->Refuse(status);
    then();
  });
  if (!is_long_write_) return run_->RunRest(std::move(end));
  turn_.parts().run_on_write_thread(
      [this, end = std::move(end)](const absl::Status& taken) mutable {
        !taken.ok() || run_->RunAtOnce() ? end(taken) : run_->RunRest(std::move(end));
      });
}

size_t PlainGroup::Answer(std::string& replies) {
  PortCounts& counts = turn_.parts().shared.counts;
  size_t count = 0;
  for (const OperationResult& result : run_->TakeResults()) {
    Reply reply(&replies, client_.protocol);
    absl::Status status;
    if (!result.status.ok()) {
      if (base::ReasonOf(result.status) == base::kReasonAnswerSize) break;
      status = client_.user->identity.grants.Conceal(result.status);
    } else if (access_ == Access::kWrite) {
      reply.Ok();
    } else {
      ++(result.is_absent ? counts.miss_count : counts.hit_count);
      if (TypeOf(result.value) != Type::kString) status = WrongTypeError();
      result.is_absent ? reply.Null() : reply.Bulk(result.value);
    }
    if (result.status.ok())
      turn_.Note({.lsn = run_->lsn(), .has_written = access_ == Access::kWrite});
    turn_.EndReply(access_ == Access::kWrite ? "set" : "get", status);
    ++count;
  }
  return count;
}

absl::optional<Command> LeaderCommandOf(const Request& request, const Plan& plan) {
  if (plan.keys.size() != 1 || request.words.size() > 3 ||
      request.shared().rules->ModeOf(plan.keys[0]) != Mode::kSerial)
    return absl::nullopt;
  const absl::optional<int64_t> number =
      request.words.size() == 3 ? ParseInteger(request.words[2]) : 1;
  if (!number.has_value() || number == std::numeric_limits<int64_t>::min()) return absl::nullopt;
  const absl::string_view name = absl::StripSuffix(request.spec.name, "by");
  if (name == "incr" || name == "decr")
    return Command{.kind = Command::Kind::kIncrement,
                   .key = plan.keys[0],
                   .by = name == "incr" ? *number : -*number};
  const absl::Duration ttl =
      name == "expire" ? absl::Seconds(*number) : absl::Milliseconds(*number);
  if ((name != "expire" && name != "pexpire") || !CheckTtl(ttl).ok()) return absl::nullopt;
  return Command{.kind = Command::Kind::kTouch, .key = plan.keys[0], .ttl = ttl};
}

void RunAtLeader(Request& request, Plan plan, Command command, Then then) {
  auto end = [&request, kind = command.kind, plan = std::move(plan),
              then = std::move(then)](const absl::StatusOr<CommandResult>& result) mutable {
    const std::string reason = base::ReasonOf(result.status());
    if (kind == Command::Kind::kTouch) {
      request.reply.Integer(result.ok());
      return then(reason == base::kReasonKeyNotFound ? absl::OkStatus() : result.status());
    }
    // The update finds the error that Redis has for that value.
    if (reason == kReasonNotANumber || reason == kReasonNumberOverflow)
      return request.turn.Run(std::move(plan), request.AsUpdate(), std::move(then));
    if (!result.ok()) return then(result.status());
    const absl::StatusOr<int64_t> sum = IntegerOf(result->value);
    if (sum.ok()) request.reply.Integer(*sum);
    then(sum.status());
  };
  // It lets the updates that wait here go first, but holds nobody up.
  PortParts& parts = request.turn.parts();
  const std::string key = command.key;
  auto begin = [&, key, command = std::move(command), end = std::move(end)]() mutable {
    request.turn.Post([&parts, key] { parts.queues.Leave({key}); });
    ServeCommand(request.turn.serial(), std::move(command), request.turn.OnLoop(std::move(end)));
  };
  request.turn.WhenSettled([&parts, key, begin = std::move(begin)]() mutable {
    parts.queues.Enter({key}, std::move(begin));
  });
}

}  // namespace slipstream::node::redis
