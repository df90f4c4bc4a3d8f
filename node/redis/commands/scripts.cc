// The commands for scripts. node/redis/lua runs them.

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/rights.h"
#include "node/redis/lua/script.h"

namespace slipstream::node::redis {
namespace {

// Runs the command `words` of the script in `outer`, which has the access `granted`.
absl::Status RunForScript(Words words, Access granted, const Call& outer, Reply& reply) {
  SLIP_ASSIGN_OR_RETURN(const CommandSpec* const spec, FindCommand(words));
  const bool lists = spec->route == Route::kWalk && spec->run != nullptr;
  if (spec->route != Route::kUpdate && spec->route != Route::kEachKey && !lists)
    return Refusal("ERR This Redis command is not allowed from script", "no script may run it");
  if (spec->access == Access::kWrite && granted != Access::kWrite)
    return Error("ERR Write commands are not allowed from read-only scripts.");
  if (lists) outer.announce_listing();
  for (size_t index = 0; const absl::string_view name : KeyNamesOf(*spec, words)) {
    const std::string key = absl::StrCat(outer.keys.prefix(), name);
    SLIP_RETURN_IF_ERROR(
        CheckMayUseKey(*outer.client.user, key, AccessToKey(*spec, index++), *outer.shared.rules));
    outer.announce_key(key);
  }
  SLIP_RETURN_IF_ERROR(spec->run({words, reply, outer.keys, outer.client, outer.shared}));
  return CheckSize(reply);
}

absl::Status Evaluate(absl::string_view source, const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const int64_t key_count, IntegerOf(call.words[2]));
  const Words rest = call.words.subspan(3);
  if (key_count < 0) return Error("ERR Number of keys can't be negative");
  if (key_count > std::ssize(rest))
    return Error("ERR Number of keys can't be greater than number of args");
  const bool only_reads = absl::EndsWithIgnoreCase(call.words[0], "_ro") || ForbidsWrites(source);
  Update& update = call.keys.update();
  const auto run_command = [&](Words words, Reply& reply) {
    const absl::Status status =
        RunForScript(words, only_reads ? Access::kRead : Access::kWrite, call, reply);
    if (update.counts()) call.shared.NoteRefusal(words[0], status);
    Conclude(call.client.user->identity.grants.Conceal(status), reply);
  };
  const auto is_given_up = [&] {
    return update.is_in_vain() || call.shared.Now() - update.now() > kScriptTimeMax;
  };
  const absl::Status status =
      RunScript({source, rest.first(key_count), rest.subspan(key_count), run_command, is_given_up},
                call.reply);
  update.Fail(absl::IsResourceExhausted(status) ? Refusal(ErrorLine(status)) : status);
  if (update.counts() && absl::StartsWith(call.reply.text(), "-ERR user_script:"))
    call.shared.NoteRefusal(
        call.words[0],
        Refusal("ERR the script has failed in Lua, perhaps for lack of a library such as cjson"));
  return absl::OkStatus();
}

absl::StatusOr<std::string> Load(absl::string_view source, ScriptCache& cache) {
  if (std::string name = Sha1Hex(source); cache.Find(name).has_value()) return name;
  if (const absl::Status status = CheckScript(source); !status.ok())
    return Refusal(ErrorLine(status), "the script does not compile, or is too long");
  return cache.Add(source);
}

absl::Status Eval(const Call& call) {
  SLIP_RETURN_IF_ERROR(Load(call.words[1], *call.shared.scripts).status());
  return Evaluate(call.words[1], call);
}

absl::Status EvalSha(const Call& call) {
  const absl::optional<std::string> source = call.shared.scripts->Find(call.words[1]);
  return source.has_value() ? Evaluate(*source, call)
                            : Error("NOSCRIPT No matching script. Please use EVAL.");
}

absl::Status ManageScripts(const Call& call) {
  ScriptCache& cache = *call.shared.scripts;
  const Words rest = call.words.subspan(2);
  if (call.Is(1, "load") && rest.size() == 1) {
    SLIP_ASSIGN_OR_RETURN(const std::string name, Load(rest[0], cache));
    call.reply.Bulk(name);
  } else if (call.Is(1, "exists") && !rest.empty()) {
    call.reply.Array(rest.size());
    for (const absl::string_view name : rest) call.reply.Integer(cache.Find(name).has_value());
  } else if (call.Is(1, "flush") && rest.size() <= 1) {
    cache.Clear();
    call.reply.Ok();
  } else {
    return UnknownSubcommandError(call);
  }
  return absl::OkStatus();
}

constexpr CommandSpec kScriptCommands[] = {
    {"eval", -3, Eval, Access::kWrite, KeyWords::kCountedBySecond, Route::kScript},
    {"eval_ro", -3, Eval, Access::kRead, KeyWords::kCountedBySecond, Route::kScript},
    {"evalsha", -3, EvalSha, Access::kWrite, KeyWords::kCountedBySecond, Route::kScript},
    {"evalsha_ro", -3, EvalSha, Access::kRead, KeyWords::kCountedBySecond, Route::kScript},
    {"script", -2, ManageScripts, Access::kRead, KeyWords::kNone, Route::kScript},
};

}  // namespace

absl::Span<const CommandSpec> ScriptCommands() { return kScriptCommands; }

}  // namespace slipstream::node::redis
