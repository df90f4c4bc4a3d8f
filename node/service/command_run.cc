#include "node/service/command_run.h"

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "node/service/field_error.h"
#include "storage/ceilings.h"
#include "storage/engine.h"
#include "storage/engine_results.h"

namespace slipstream::node {
namespace {

using Kind = Command::Kind;

// A try fails only as another write of the key has succeeded.
constexpr int kCommandTriesMax = 1000;
// So that it fits into a message between peers.
constexpr size_t kCommandBytesMax = storage::kValueBytesCeiling + storage::kKeyBytesCeiling + 2048;

bool IsConflict(const absl::Status& status) {
  return base::ReasonOf(status) == base::kReasonTransactionConflict;
}

absl::Status KeyNotFound() {
  return base::WithReason(absl::NotFoundError("the key is absent or deleted"),
                          base::kReasonKeyNotFound);
}

absl::StatusOr<int64_t> Sum(absl::string_view text, int64_t by) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || end != text.end()) {
    return base::WithReason(
        absl::FailedPreconditionError(
            "the value is no decimal number of 64 bits; it may have digits and a minus sign only, "
            "and no space or line end"),
        kReasonNotANumber);
  }
  int64_t sum = 0;
  if (!__builtin_add_overflow(number, by, &sum)) return sum;
  return base::WithReason(
      absl::OutOfRangeError(absl::StrCat("the sum of ", number, " and ", by, " has over 64 bits")),
      kReasonNumberOverflow);
}

// One try of a command, all of it at one time of the clock. Not thread-safe.
class Attempt {
 public:
  Attempt(const Service* service, const Command* command, const gossip::Lead& lead, Polled polled,
          Behind behind)
      : service_(*service),
        command_(*command),
        lead_(lead),
        lacks_poll_(lead.term != 0 && polled == Polled::kNo),
        view_(service->Read(behind, Reading::kForWrite)) {}

  // ABORTED (TRANSACTION_CONFLICT) if another write has come in between.
  absl::StatusOr<Effect> Run() {
    const bool is_blind = command_.conditions.empty() &&
                          (command_.kind == Kind::kPut || command_.kind == Kind::kDelete);
    if (!is_blind) SLIP_RETURN_IF_ERROR(Read());
    if (!is_blind && lacks_poll_ && !IsSigned()) return Effect{.needs_poll = true};
    switch (command_.kind) {
      case Kind::kGet:
        return Report(absl::OkStatus());
      case Kind::kIncrement:
        return Increment();
      case Kind::kTouch:
        if (!read_.found) return Report(KeyNotFound());
        return Write({Unchanged()}, Put(read_.value, ExpiryOf(command_.ttl, now_)));
      case Kind::kPut:
      case Kind::kDelete:
      case Kind::kCompare:
        break;
    }
    return Transact();
  }

 private:
  absl::Status Read() {
    SLIP_ASSIGN_OR_RETURN(read_, view_.Get(command_.key));
    if (read_.found || read_.version.hlc == 0) return absl::OkStatus();
    SLIP_ASSIGN_OR_RETURN(const auto entries, view_.GetEntries({command_.key}));
    is_tombstone_ =
        entries[0].has_value() && entries[0]->tombstone && entries[0]->version == read_.version;
    return absl::OkStatus();
  }

  // Whether this node has signed the state that was read, in this term.
  bool IsSigned() const {
    return read_.version.actor == service_.replica->store().actor() &&
           read_.version.hlc > lead_.begin;
  }

  // Whether the state that was read may be reported only with a new version.
  bool MustRewrite() const {
    // An expired value may be there again by the next leader's clock, or by a late renewal.
    const bool has_expired = !read_.found && !is_tombstone_ && read_.version.hlc != 0;
    return has_expired || (lead_.must_rewrite && read_.version.hlc <= lead_.begin);
  }

  absl::StatusOr<Effect> Increment() {
    if (!read_.found && command_.must_exist) return Report(KeyNotFound());
    const absl::StatusOr<int64_t> sum = read_.found ? Sum(read_.value, command_.by) : command_.by;
    if (!sum.ok()) return Report(sum.status());
    std::string value = absl::StrCat(*sum);
    const uint64_t expires_at_ms = read_.found ? read_.expires_at_ms : ExpiryOf(command_.ttl, now_);
    SLIP_ASSIGN_OR_RETURN(Effect effect, Write({Unchanged()}, Put(value, expires_at_ms)));
    effect.result.value = std::move(value);
    return effect;
  }

  absl::StatusOr<Effect> Transact() {
    std::vector<storage::Precondition> preconditions;
    for (const Condition& each : command_.conditions) {
      preconditions.push_back({each.kind, command_.key, each.version, each.value});
    }
    absl::Status verdict;
    if (command_.kind == Kind::kCompare) {
      storage::Lsn lsn = 0;
      verdict = service_.Transact(command_.caller, preconditions, {}, now_, &lsn).status();
    } else {
      const absl::StatusOr<Effect> written =
          Write(preconditions,
                command_.kind == Kind::kPut ? Put(command_.value, ExpiryOfPut()) : Delete());
      if (written.ok()) return written;
      verdict = written.status();
    }
    if (!verdict.ok() && !IsConflict(verdict)) return verdict;
    // The verdict must be of the state that was read.
    if (service_.replica->store().VersionOf(base::KeyIdOf(command_.key)) > read_.version) {
      return storage::ConflictOver(command_.key, "has changed");
    }
    return Report(verdict);
  }

  // Ends a command that changes nothing, and so only tells of the state that was read.
  absl::StatusOr<Effect> Report(absl::Status refusal) {
    if (lacks_poll_) return Effect{.needs_poll = true};
    Effect effect{.result = {.found = read_.found,
                             .version = read_.version,
                             .expires_at_ms = read_.expires_at_ms},
                  .lsn = read_.lsn};
    if (lead_.term != 0 && MustRewrite()) {
      SLIP_ASSIGN_OR_RETURN(
          effect,
          Write({Unchanged()}, read_.found ? Put(read_.value, read_.expires_at_ms) : Delete()));
      effect.wrote = Effect::Wrote::kSameState;
    }
    effect.refusal = std::move(refusal);
    if (command_.kind == Kind::kGet) effect.result.value = std::move(read_.value);
    return effect;
  }

  absl::StatusOr<Effect> Write(absl::Span<const storage::Precondition> preconditions,
                               const storage::Mutation& mutation) {
    storage::HlcRange within;
    if (lead_.term != 0) within = {.after = lead_.begin, .through = lead_.end};
    storage::Lsn lsn = 0;
    SLIP_ASSIGN_OR_RETURN(
        const storage::WriteResult written,
        service_.Transact(command_.caller, preconditions, {mutation}, now_, &lsn, within));
    return Effect{.wrote = Effect::Wrote::kCommand,
                  .result = {.found = mutation.kind == storage::Mutation::Kind::kPut,
                             .version = written.versions.front(),
                             .expires_at_ms = mutation.expires_at_ms},
                  .lsn = lsn};
  }

  uint64_t ExpiryOfPut() const {
    return command_.expires_at_ms != 0 ? command_.expires_at_ms : ExpiryOf(command_.ttl, now_);
  }

  storage::Precondition Unchanged() const {
    using Is = storage::Precondition::Kind;
    return {.kind = read_.found || is_tombstone_ ? Is::kVersion : Is::kAbsent,
            .key = command_.key,
            .version = read_.version};
  }
  storage::Mutation Put(absl::string_view value, uint64_t expires_at_ms) const {
    return {.key = command_.key, .value = value, .expires_at_ms = expires_at_ms};
  }
  storage::Mutation Delete() const {
    return {.kind = storage::Mutation::Kind::kDelete, .key = command_.key};
  }

  const Service& service_;
  const Command& command_;
  const gossip::Lead lead_;
  const bool lacks_poll_;
  const ReadView view_;
  const absl::Time now_ = view_.now();
  storage::ReadResult read_;
  bool is_tombstone_ = false;  // Else a key that was not found has no entry, or has expired.
};

}  // namespace

absl::Status NotOneKey(absl::string_view what) {
  return base::WithReason(
      absl::InvalidArgumentError(absl::StrCat(
          "level serial is for a get, put, delete, increment, touch or transact of one key; ",
          what)),
      gossip::kReasonSerialOneKey);
}

absl::StatusOr<Command> CommandOf(absl::Span<const storage::Precondition> preconditions,
                                  absl::Span<const Operation> operations) {
  if (operations.size() > 1) return NotOneKey("this call has several operations");
  if (operations.empty() && preconditions.empty()) return NotOneKey("this call has no key");
  Command command{
      .kind = Kind::kCompare,
      .key = std::string(operations.empty() ? preconditions[0].key : operations[0].key)};
  for (const storage::Precondition& each : preconditions) {
    if (each.key != command.key) return NotOneKey("this call names several keys");
    command.conditions.push_back({each.kind, each.version, std::string(each.value)});
  }
  if (operations.empty()) return command;
  const Operation& operation = operations[0];
  SLIP_RETURN_IF_ERROR(CheckForm(operation));
  if (operation.kind == Operation::Kind::kGet) return InvalidField("kind", "is no put or delete");
  if (operation.expires_at_ms != 0)
    return InvalidField("expires_at_ms", "level serial takes a ttl");
  command.kind = operation.kind == Operation::Kind::kPut ? Kind::kPut : Kind::kDelete;
  command.value = std::string(operation.value);
  command.ttl = operation.ttl;
  return command;
}

absl::Status CheckCommand(const Command& command, const storage::Limits& limits) {
  SLIP_RETURN_IF_ERROR(CheckOperation(
      {.key = command.key, .value = command.value, .expires_at_ms = command.expires_at_ms},
      limits));
  SLIP_RETURN_IF_ERROR(CheckOperationCount(command.conditions.size(), limits));
  if (command.ttl.has_value()) SLIP_RETURN_IF_ERROR(CheckTtl(*command.ttl));
  if (command.MessageBytes() <= kCommandBytesMax) return absl::OkStatus();
  return base::WithReason(
      absl::InvalidArgumentError(
          absl::StrCat("call of ", command.MessageBytes(), " bytes, more than ", kCommandBytesMax)),
      base::kReasonBatchSize);
}

absl::StatusOr<Effect> RunCommand(const Service& service, const Command& command,
                                  const gossip::Lead& lead, Polled polled, Behind behind) {
  for (int tries = 0; tries < kCommandTriesMax; ++tries) {
    absl::StatusOr<Effect> effect = Attempt(&service, &command, lead, polled, behind).Run();
    if (!IsConflict(effect.status())) return effect;
  }
  return base::WithReason(absl::ResourceExhaustedError("other writes kept changing the key"),
                          base::kReasonTooBusy);
}

}  // namespace slipstream::node
