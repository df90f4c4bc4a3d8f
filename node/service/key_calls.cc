#include "node/service/key_calls.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "node/messages/peer_answer.h"
#include "node/service/command_run.h"
#include "node/service/current_keys.h"
#include "node/service/level_read.h"
#include "node/service/serial_call.h"
#include "storage/entry.h"
#include "storage/io/nonblocking.h"

namespace slipstream::node {
namespace {

using Reads = std::vector<storage::ReadResult>;

// Runs `done` with `result` when that may leave the node.
template <typename Result>
void Release(Consistency& consistency, storage::Lsn lsn, Result result, Done<Result> done) {
  consistency.WhenReached(lsn, [result = std::move(result),
                                done = std::move(done)](const absl::Status& reached) mutable {
    reached.ok() ? done(std::move(result)) : done(reached);
  });
}

void AnswerRead(Consistency& consistency, storage::ReadResult read,
                Done<storage::ReadResult> done) {
  consistency.NoteRead(read.version);
  if (const absl::Status held = consistency.client().Hold(read.value.size()); !held.ok()) {
    return done(held);
  }
  const storage::Lsn lsn = read.lsn;
  if (lsn == 0) return done(std::move(read));
  Release(consistency, lsn, std::move(read), std::move(done));
}

// Waits for the disk.
void ReadOne(Consistency& consistency, absl::string_view key, Behind behind,
             Done<storage::ReadResult> done) {
  if (consistency.level() != gossip::Level::kOne) {
    auto answer = [&consistency, done = std::move(done)](absl::StatusOr<Reads> reads) mutable {
      if (!reads.ok()) return done(reads.status());
      AnswerRead(consistency, std::move(reads->front()), std::move(done));
    };
    return ReadAtLevel(consistency, {std::string(key)}, std::move(answer));
  }
  absl::StatusOr<storage::ReadResult> read = consistency.service().Read(behind).Get(key);
  if (!read.ok()) return done(read.status());
  AnswerRead(consistency, *std::move(read), std::move(done));
}

void AnswerReads(Consistency& consistency, absl::StatusOr<Reads> reads, Done<Reads> done) {
  if (!reads.ok()) return done(reads.status());
  storage::Lsn lsn = 0;
  size_t bytes = 0;
  size_t count = 0;
  for (const storage::ReadResult& read : *reads) {
    if (bytes > 0 && bytes + read.value.size() > kAnswerBytesMax) break;
    bytes += read.value.size();
    lsn = std::max(lsn, read.lsn);
    consistency.NoteRead(read.version);
    ++count;
  }
  reads->resize(count);
  if (const absl::Status held = consistency.client().Hold(bytes); !held.ok()) return done(held);
  Release(consistency, lsn, *std::move(reads), std::move(done));
}

absl::StatusOr<Reads> ReadHere(const ReadView& view, absl::Span<const absl::string_view> keys) {
  Reads reads;
  for (auto& read : view.GetMany(keys, kAnswerBytesMax)) {
    if (!read.ok()) return read.status();
    reads.push_back(*std::move(read));
  }
  return reads;
}

void AnswerWrite(Consistency& consistency, absl::StatusOr<storage::WriteResult> written,
                 Done<Versions> done) {
  if (!written.ok()) return done(written.status());
  consistency.NoteWritten(written->versions, written->bytes);
  Release(consistency, written->lsn, std::move(written->versions), std::move(done));
}

// Runs `write` on this thread if it need not wait for anything, and else on a writer.
template <typename Write>
void WriteWhenMet(Consistency& consistency, Write write, Done<Versions> done) {
  if (consistency.IsMet()) {
    absl::StatusOr<storage::WriteResult> written = [&] {
      const storage::Nonblocking nonblocking;
      return write(consistency.service(), consistency.client());
    }();
    if (!storage::IsWouldBlock(written.status()))
      return AnswerWrite(consistency, std::move(written), std::move(done));
  }
  consistency.WhenMetOnWriter([&consistency, write = std::move(write),
                               done = std::move(done)](const absl::Status& met) mutable {
    if (!met.ok()) return done(met);
    AnswerWrite(consistency, write(consistency.service(), consistency.client()), std::move(done));
  });
}

absl::StatusOr<storage::WriteResult> WriteIf(const Service& service, const Client& client,
                                             absl::Span<const storage::Precondition> preconditions,
                                             absl::Span<const Operation> operations, Behind behind,
                                             storage::Lsn* lsn) {
  // The engine would take more: what a transaction's stream gathers.
  SLIP_RETURN_IF_ERROR(CheckBatch(operations, service.limits()));
  SLIP_RETURN_IF_ERROR(service.Read(behind, Reading::kForWrite).CheckConditions(preconditions));
  const absl::Time now = service.host->Now();
  SLIP_ASSIGN_OR_RETURN(const std::vector<storage::Mutation> mutations,
                        MutationsOf(operations, now));
  return service.Transact(&client, preconditions, mutations, now, lsn);
}

// Runs `done` with `refusal`, which tells of records, when those are durable.
template <typename Result>
void Refuse(const Service& service, storage::Lsn lsn, absl::Status refusal, Done<Result> done) {
  service.host->RunWhenDurable(
      lsn, [refusal = std::move(refusal), done = std::move(done)](
               const absl::Status& durable) mutable { done(durable.ok() ? refusal : durable); });
}

void ServeSerialGet(Consistency& consistency, absl::string_view key,
                    Done<storage::ReadResult> done) {
  auto answer = [&consistency,
                 done = std::move(done)](absl::StatusOr<CommandResult> result) mutable {
    if (!result.ok()) return done(result.status());
    AnswerRead(consistency,
               {.found = result->found,
                .value = std::move(result->value),
                .version = result->version,
                .expires_at_ms = result->expires_at_ms},
               std::move(done));
  };
  ServeCommand(consistency, {.key = std::string(key)}, std::move(answer));
}

void ServeSerialWrite(Consistency& consistency,
                      absl::Span<const storage::Precondition> preconditions,
                      absl::Span<const Operation> operations, Done<Versions> done) {
  absl::StatusOr<Command> command = CommandOf(preconditions, operations);
  if (!command.ok()) return done(command.status());
  ServeCommand(consistency, *std::move(command),
               [count = operations.size(),
                done = std::move(done)](const absl::StatusOr<CommandResult>& result) mutable {
                 result.ok() ? done(Versions(count, result->version)) : done(result.status());
               });
}

// Waits for the disk.
void RunHere(Consistency& consistency, const Command& command, Behind behind,
             Done<CommandResult> done) {
  absl::StatusOr<Effect> effect =
      RunCommand(consistency.service(), command, /*lead=*/{}, Polled::kNo, behind);
  if (!effect.ok()) return done(effect.status());
  if (!effect->refusal.ok()) {
    consistency.NoteRead(effect->result.version);
    return Refuse(consistency.service(), effect->lsn, effect->refusal, std::move(done));
  }
  consistency.NoteWritten({effect->result.version}, command.key.size() + command.value.size());
  Release(consistency, effect->lsn, std::move(effect->result), std::move(done));
}

absl::Status CheckReadable(absl::Span<const absl::string_view> keys,
                           const Consistency& consistency) {
  const Grants& grants = consistency.client().grants();
  for (const absl::string_view key : keys)
    SLIP_RETURN_IF_ERROR(grants.CheckKey(key, Access::kRead));
  return absl::OkStatus();
}

// The engine takes more, as an Update has a condition for each record that it has read.
absl::Status CheckConditions(absl::Span<const storage::Precondition> preconditions,
                             const storage::Limits& limits) {
  size_t bytes = 0;
  for (const storage::Precondition& each : preconditions)
    bytes += each.key.size() + each.value.size();
  const auto check = [](size_t size, absl::string_view unit, size_t size_max) {
    if (size <= size_max) return absl::OkStatus();
    return base::WithReason(absl::InvalidArgumentError(absl::StrCat(
                                "preconditions of ", size, " ", unit, ", more than ", size_max)),
                            base::kReasonBatchSize);
  };
  SLIP_RETURN_IF_ERROR(check(preconditions.size(), "keys", limits.batch_operations_max));
  return check(bytes, "bytes", limits.batch_bytes_max);
}

}  // namespace

void ServeGet(Consistency& consistency, absl::string_view key, Done<storage::ReadResult> done) {
  if (consistency.is_serial()) return ServeSerialGet(consistency, key, std::move(done));
  if (const absl::Status status = CheckReadable({key}, consistency); !status.ok()) {
    return done(status);
  }
  const bool is_local = consistency.level() == gossip::Level::kOne;
  if (is_local && consistency.IsMet()) {
    absl::optional<storage::ReadResult> known = consistency.Read().GetInMemory(key);
    if (known.has_value()) return AnswerRead(consistency, *std::move(known), std::move(done));
  }
  auto read = [&consistency, key, done = std::move(done)](absl::StatusOr<Behind> behind) mutable {
    behind.ok() ? ReadOne(consistency, key, *behind, std::move(done)) : done(behind.status());
  };
  // Above ONE the voters make the key current.
  WhenKeysAreCurrent(consistency, absl::MakeConstSpan(&key, is_local ? 1 : 0),
                     Consistency::Use::kRead, std::move(read));
}

void ServeMultiGet(Consistency& consistency, std::vector<absl::string_view> keys,
                   Done<Reads> done) {
  if (const size_t keys_max = consistency.service().limits().batch_operations_max;
      keys.size() > keys_max) {
    return done(base::WithReason(
        absl::InvalidArgumentError(absl::StrCat(keys.size(), " keys, of at most ", keys_max)),
        base::kReasonBatchSize));
  }
  if (const absl::Status status = CheckReadable(keys, consistency); !status.ok()) {
    return done(status);
  }
  if (consistency.level() == gossip::Level::kOne) {
    auto read = [&consistency, keys,
                 done = std::move(done)](absl::StatusOr<Behind> behind) mutable {
      if (!behind.ok()) return done(behind.status());
      AnswerReads(consistency, ReadHere(consistency.service().Read(*behind), keys),
                  std::move(done));
    };
    return WhenKeysAreCurrent(consistency, keys, Consistency::Use::kRead, std::move(read));
  }
  auto read = [&consistency, keys = std::move(keys),
               done = std::move(done)](const absl::Status& met) mutable {
    if (!met.ok()) return done(met);
    ReadAtLevel(consistency, {keys.begin(), keys.begin() + std::min(keys.size(), kFetchKeyIdsMax)},
                [&consistency, done = std::move(done)](absl::StatusOr<Reads> reads) mutable {
                  AnswerReads(consistency, std::move(reads), std::move(done));
                });
  };
  consistency.WhenMetOnReader(std::move(read));
}

void ServeWrite(Consistency& consistency, Operation operation, Done<Versions> done) {
  if (consistency.is_serial())
    return ServeSerialWrite(consistency, {}, {operation}, std::move(done));
  const absl::Status granted = CheckGrants({&operation, 1}, consistency.client().grants());
  if (!granted.ok()) return done(granted);
  auto write = [operation = std::move(operation)](
                   const Service& service,
                   const Client& client) -> absl::StatusOr<storage::WriteResult> {
    SLIP_ASSIGN_OR_RETURN(const storage::Mutation mutation,
                          MutationOf(operation, service.host->Now()));
    return service.Write(&client, {&mutation, 1}, storage::Atomicity::kEach);
  };
  WriteWhenMet(consistency, std::move(write), std::move(done));
}

void ServeBatch(Consistency& consistency, std::vector<Operation> operations, Done<Versions> done) {
  const absl::Status granted = CheckGrants(operations, consistency.client().grants());
  if (!granted.ok()) return done(granted);
  if (operations.empty()) consistency.DropLevel();
  auto write = [operations = std::move(operations)](
                   const Service& service,
                   const Client& client) -> absl::StatusOr<storage::WriteResult> {
    SLIP_ASSIGN_OR_RETURN(const std::vector<storage::Mutation> mutations,
                          MutationsOf(operations, service.host->Now()));
    return service.Write(&client, mutations, storage::Atomicity::kAll);
  };
  WriteWhenMet(consistency, std::move(write), std::move(done));
}

void ServeTransact(Consistency& consistency, std::vector<storage::Precondition> preconditions,
                   std::vector<Operation> operations, Done<Versions> done) {
  if (consistency.is_serial()) {
    return ServeSerialWrite(consistency, preconditions, operations, std::move(done));
  }
  if (operations.empty()) consistency.DropLevel();
  std::vector<absl::string_view> keys;
  for (const storage::Precondition& each : preconditions) keys.push_back(each.key);
  absl::Status admitted = CheckGrants(operations, consistency.client().grants());
  admitted.Update(CheckReadable(keys, consistency));
  admitted.Update(CheckConditions(preconditions, consistency.service().limits()));
  if (!admitted.ok()) return done(admitted);
  auto transact = [&consistency, preconditions = std::move(preconditions),
                   operations = std::move(operations),
                   done = std::move(done)](absl::StatusOr<Behind> behind) mutable {
    if (!behind.ok()) return done(behind.status());
    const Service& service = consistency.service();
    storage::Lsn lsn = 0;
    absl::StatusOr<storage::WriteResult> written =
        WriteIf(service, consistency.client(), preconditions, operations, *behind, &lsn);
    if (written.ok()) return AnswerWrite(consistency, std::move(written), std::move(done));
    Refuse(service, lsn, written.status(), std::move(done));
  };
  WhenKeysAreCurrent(consistency, keys, Consistency::Use::kWrite, std::move(transact));
}

void ServeCommand(Consistency& consistency, Command command, Done<CommandResult> done) {
  const Service& service = consistency.service();
  if (const absl::Status status = CheckCommand(command, service.limits()); !status.ok()) {
    return done(status);
  }
  // Even a serial read may have to write its key again.
  const absl::Status granted = consistency.client().grants().CheckKey(command.key, Access::kWrite);
  if (!granted.ok()) return done(granted);
  command.caller = &consistency.client();
  if (!consistency.is_serial()) {
    const std::string key = command.key;
    auto run = [&consistency, command = std::move(command),
                done = std::move(done)](absl::StatusOr<Behind> behind) mutable {
      behind.ok() ? RunHere(consistency, command, *behind, std::move(done)) : done(behind.status());
    };
    return WhenKeysAreCurrent(consistency, {key}, Consistency::Use::kWrite, std::move(run));
  }
  command.token = consistency.given();
  command.timeout = consistency.Patience();
  ServeSerial(service, std::move(command),
              [&consistency, done = std::move(done)](absl::StatusOr<CommandResult> result) mutable {
                if (result.ok()) consistency.NoteSerial(*result);
                done(std::move(result));
              });
}

void ServeWait(Consistency& consistency, const base::Version& version, Then done) {
  consistency.NoteRead(version);
  consistency.WhenTokenReached(version, std::move(done));
}

}  // namespace slipstream::node
