#include "node/redis/request.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/rights.h"

namespace slipstream::node::redis {

absl::Status Request::AddToPlan(const CommandSpec& command, Words its_words, Plan& plan) const {
  if (command.route == Route::kScript) {
    if (shared().scripts == nullptr)
      return Refusal("ERR scripts are off; start slipstreamd with --redis-scripts");
    plan.has_script = true;
  }
  if (command.name == "info") plan.needs_disk = true;
  SLIP_RETURN_IF_ERROR(CheckMayRun(*client.user, command));
  if (command.access == Access::kWrite) plan.access = Access::kWrite;
  const auto names = KeyNamesOf(command, its_words);
  SLIP_RETURN_IF_ERROR(turn.memory().HoldKeys(plan.keys.size() + names.size()));
  for (size_t index = 0; const absl::string_view name : names) {
    SLIP_RETURN_IF_ERROR(CheckKey(plan.keys.emplace_back(absl::StrCat(prefix(), name)),
                                  AccessToKey(command, index++)));
  }
  return absl::OkStatus();
}

absl::Status Request::CheckKey(absl::string_view key, Access access) const {
  return CheckMayUseKey(*client.user, key, access, *shared().rules);
}

AccessLog::Entry Request::LogEntry() const {
  const std::string who =
      client.user.has_value() ? "the Redis client " + client.user->identity.name : "a Redis client";
  return {.client = absl::StrCat(who, " at ", client.host),
          .call = absl::AsciiStrToUpper(spec.name)};
}

void Request::Attempt(const CommandSpec& command, Words its_words, Update& update,
                      Reply& its_reply) const {
  Keyspace keys(&update, &shared(), prefix());
  Attempt(command, its_words, keys, its_reply);
  keys.WriteDrafts();
}

void Request::Attempt(const CommandSpec& command, Words its_words, Keyspace& keys,
                      Reply& its_reply) const {
  Update& update = keys.update();
  if (command.key_words != KeyWords::kFirst && command.route != Route::kEachKey)
    update.RequireSnapshot();
  const size_t earlier_hit_count = keys.hit_count();
  const size_t earlier_miss_count = keys.miss_count();
  const auto announce_key = [this, &update](const std::string& key) {
    turn.AnnounceKey(key, update);
  };
  const auto announce_listing = [this, &update] { turn.AnnounceListing(update); };
  its_reply.Clear();
  its_reply.set_room(&turn.memory());
  const absl::Status status =
      command.run({its_words, its_reply, keys, client, shared(), announce_key, announce_listing});
  Conclude(status, its_reply);
  update.Fail(CheckSize(its_reply));
  update.Fail(turn.memory().HoldReply(reply));
  if (!update.counts()) return;
  shared().NoteRefusal(command.name, status);
  if (command.access != Access::kRead) return;
  shared().counts.hit_count += keys.hit_count() - earlier_hit_count;
  shared().counts.miss_count += keys.miss_count() - earlier_miss_count;
}

}  // namespace slipstream::node::redis
