#include "node/redis/request.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"
#include "node/redis/rights.h"

namespace slipstream::node::redis {

absl::Status Request::AddToPlan(const CommandSpec& command, Words its_words, Plan& plan) const {
  if (command.route == Route::kScript) {
    if (shared().scripts == nullptr)
      return Error("ERR scripts are off; start slipstreamd with --redis-scripts");
    plan.has_script = true;
  }
  SLIP_RETURN_IF_ERROR(CheckMayRun(*client.user, command));
  if (command.access == Access::kWrite) plan.access = Access::kWrite;
  for (const absl::string_view name : KeyNamesOf(command, its_words)) {
    SLIP_RETURN_IF_ERROR(
        CheckKey(plan.keys.emplace_back(absl::StrCat(prefix(), name)), command.access));
  }
  return absl::OkStatus();
}

absl::Status Request::CheckKey(absl::string_view key, Access access) const {
  // Even a serial read may have to write its key again.
  const bool may_write =
      client.user->identity.grants.is_limited() && shared().rules->ModeOf(key) == Mode::kSerial;
  return CheckMayUseKey(*client.user, key, may_write ? Access::kWrite : access);
}

AccessLog::Entry Request::LogEntry() const {
  const std::string who =
      client.user.has_value() ? "the Redis client " + client.user->identity.name : "a Redis client";
  return {.client = absl::StrCat(who, " at ", client.host),
          .call = absl::AsciiStrToUpper(spec.name)};
}

void Request::Attempt(const CommandSpec& command, Words its_words, Update& update,
                      Reply& its_reply) const {
  if (command.key_words != KeyWords::kFirst && command.route != Route::kEachKey)
    update.RequireSnapshot();
  Keyspace keys(&update, shared().rules, prefix());
  its_reply.Clear();
  Conclude(command.run({its_words, its_reply, keys, client, shared()}), its_reply);
  update.Fail(CheckSize(its_reply));
  update.Fail(turn.HoldReply(reply));
}

}  // namespace slipstream::node::redis
