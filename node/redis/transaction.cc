#include "node/redis/transaction.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"
#include "node/redis/in_parts.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kQueuedBytesMax = 16 << 20;
constexpr size_t kDeferredMax = 100'000;  // EXEC repeats the error for each.
constexpr absl::Duration kExecTimeMax = absl::Seconds(30);

}  // namespace

bool Transaction::Takes(const CommandSpec& spec) const {
  constexpr std::array<absl::string_view, 6> kNotQueued = {"discard", "exec",  "multi",
                                                           "quit",    "reset", "watch"};
  return is_open_ && std::find(kNotQueued.begin(), kNotQueued.end(), spec.name) == kNotQueued.end();
}

absl::Status Transaction::Open() {
  return std::exchange(is_open_, true) ? Error("ERR MULTI calls can not be nested")
                                       : absl::OkStatus();
}

absl::Status Transaction::Queue(const Request& request) {
  if (request.spec.route > Route::kScript && request.spec.route != Route::kWatch)
    return Refusal("ERR Command not allowed inside a transaction", "no transaction may hold it");
  SLIP_RETURN_IF_ERROR(CountBytes(request.words));
  queued_.push_back({&request.spec, {request.words.begin(), request.words.end()}});
  return absl::OkStatus();
}

void Transaction::NoteRefused(const CommandSpec& spec) {
  if (spec.route == Route::kWatch) has_failed_to_watch_ = true;
  spec.route == Route::kExec ? Clear() : Spoil();
}

bool Transaction::Defer(const absl::Status& error) {
  if (!is_open_ || CauseOf(error).empty() || NeedsOtherNode(error) ||
      deferred_count_ == kDeferredMax)
    return false;
  deferred_error_.Update(error);
  ++deferred_count_;
  return true;
}

void Transaction::Watch(Request& request, Plan plan, Then then) {
  PortParts& parts = request.turn.parts();
  if (is_open_)
    return request.turn.OnLoop(std::move(then))(Error("ERR WATCH inside MULTI is not allowed"));
  // A pipeline goes on to its EXEC without looking at this reply.
  Then end = [this, then = std::move(then)](const absl::Status& status) mutable {
    has_failed_to_watch_ = has_failed_to_watch_ || !status.ok();
    then(status);
  };
  if (const absl::Status status = CountBytes(request.words); !status.ok())
    return request.turn.OnLoop(std::move(end))(status);
  const auto stamps = std::make_shared<std::map<std::string, Stamp>>();
  const auto attempt = [&parts, stamps, names = plan.keys](Update& update, size_t index,
                                                           size_t end) {
    Keyspace keys(&update, &parts.shared, "");
    for (; index < end; ++index) (*stamps)[names[index]] = keys.StampOf(names[index]);
  };
  const auto keep = [this, stamps] {
    watched_.merge(std::exchange(*stamps, {}));
    return absl::OkStatus();
  };
  request.reply.Ok();
  RunInParts(request.turn, std::move(plan), {attempt, keep}, std::move(end));
}

void Transaction::Execute(Request& request, Then then) {
  Then end = [this, then = std::move(then)](const absl::Status& status) mutable {
    if (is_open_) Clear();
    then(status);
  };
  absl::StatusOr<Plan> plan = PlanFor(request);
  if (!plan.ok()) return request.turn.OnLoop(std::move(end))(plan.status());
  request.turn.Run(
      *std::move(plan), [this, &request](Update& update) { Attempt(request, update); },
      std::move(end));
}

absl::Status Transaction::CountBytes(Words words) {
  size_t bytes = bytes_ + sizeof(Queued);
  for (const absl::string_view word : words) bytes += sizeof(std::string) + word.size();
  if (bytes > kQueuedBytesMax)
    return Refusal(absl::StrCat("ERR a transaction has at most ", kQueuedBytesMax, " bytes"));
  bytes_ = bytes;
  return absl::OkStatus();
}

absl::StatusOr<Plan> Transaction::PlanFor(const Request& request) const {
  if (!is_open_) return Error("ERR EXEC without MULTI");
  if (is_spoilt_) return Error("EXECABORT Transaction discarded because of previous errors.");
  if (!deferred_error_.ok())
    return Error("EXECABORT Transaction discarded because of: " + ErrorLine(deferred_error_));
  // The user's rights may have changed meanwhile.
  Plan plan{.is_transaction = true};
  for (const Queued& each : queued_)
    SLIP_RETURN_IF_ERROR(request.AddToPlan(*each.spec, each.views(), plan));
  for (const auto& [key, stamp] : watched_)
    SLIP_RETURN_IF_ERROR(request.CheckKey(plan.keys.emplace_back(key), Access::kRead));
  return plan;
}

void Transaction::Attempt(Request& request, Update& update) const {
  update.RequireSnapshot();
  request.reply.Clear();
  if (has_failed_to_watch_) return request.reply.NullArray();
  Keyspace whole_keys(&update, &request.shared(), "");
  for (const auto& [key, stamp] : watched_) {
    if (whole_keys.StampOf(key).HasChangedSince(stamp)) return request.reply.NullArray();
  }
  request.reply.Array(queued_.size());
  Keyspace keys(&update, &request.shared(), request.prefix());
  for (const Queued& each : queued_) {
    if (request.shared().Now() - update.now() > kExecTimeMax)
      update.Fail(Refusal("ERR the transaction takes too long, and has written nothing"));
    if (update.is_in_vain()) return;
    Reply element = request.reply.Element();
    each.spec->route == Route::kWatch ? element.Ok()
                                      : request.Attempt(*each.spec, each.views(), keys, element);
  }
  keys.WriteDrafts();
}

}  // namespace slipstream::node::redis
