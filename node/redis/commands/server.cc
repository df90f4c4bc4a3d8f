// The commands that tell of the node's settings, its commands and its clock.

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/scan_request.h"

namespace slipstream::node::redis {
namespace {

using NamedTexts = std::vector<std::pair<absl::string_view, std::string>>;

NamedTexts SettingsFor(const Call& call) {
  return {
      {"appendonly", "yes"},
      {"databases", absl::StrCat(call.shared.rules->databases().rbegin()->first + 1)},
      {"maxmemory", "0"},
      {"maxmemory-policy", "noeviction"},
      {"notify-keyspace-events", ""},
      {"save", ""},
      {"timeout", "0"},
  };
}

absl::Status ConfigGet(const Call& call) {
  const NamedTexts settings = SettingsFor(call);
  constexpr size_t kPatternsMax = 32;
  if (call.words.size() > 2 + kPatternsMax) return ArityError("config|get");
  Collection matches;
  for (const absl::string_view word : call.words.subspan(2)) {
    SLIP_ASSIGN_OR_RETURN(const Glob pattern, PatternOf(absl::AsciiStrToLower(word)));
    for (const auto& [name, value] : settings) {
      if (pattern.Matches(name)) matches[name] = value;
    }
  }
  call.reply.Map(matches.size());
  for (const auto& [name, value] : matches) {
    call.reply.Bulk(name);
    call.reply.Bulk(value);
  }
  return absl::OkStatus();
}

absl::Status Config(const Call& call) {
  if (call.Is(1, "get") && call.words.size() > 2) return ConfigGet(call);
  if (!call.Is(1, "set") || call.words.size() != 4) return UnknownSubcommandError(call);
  // How Redis would lay a collection out in memory changes no reply.
  bool changes_nothing =
      Glob("*-max-*list*").Matches(call.words[2]) || call.Is(2, "set-max-intset-entries");
  for (const auto& [name, value] : SettingsFor(call))
    changes_nothing = changes_nothing || (call.Is(2, name) && call.Is(3, value));
  if (!changes_nothing) {
    return Refusal(absl::StrCat("ERR CONFIG SET cannot change '", Abridged(call.words[2]),
                                "'; the node has the settings of slipstreamd"),
                   "it cannot change a setting");
  }
  call.reply.Ok();
  return absl::OkStatus();
}

absl::Status NameCommands(const Call& call) {
  if (call.words.size() != 2 || (!call.Is(1, "count") && !call.Is(1, "list")))
    return UnknownSubcommandError(call);
  std::set<absl::string_view> names;
  for (const auto& entry : CommandTable()) names.insert(entry.first);
  if (call.Is(1, "count")) {
    call.reply.Integer(names.size());
  } else {
    call.reply.Array(names.size());
    for (const absl::string_view name : names) call.reply.Bulk(name);
  }
  return absl::OkStatus();
}

// There are no functions, so none is left.
absl::Status FlushFunctions(const Call& call) {
  if (!call.Is(1, "flush")) return UnknownSubcommandError(call);
  call.reply.Ok();
  return absl::OkStatus();
}

absl::Status Time(const Call& call) {
  const timeval now = absl::ToTimeval(call.keys.update().now());
  call.reply.Array(2);
  for (const int64_t part : {now.tv_sec, now.tv_usec}) call.reply.Bulk(absl::StrCat(part));
  return absl::OkStatus();
}

constexpr CommandSpec kServerCommands[] = {
    {"command", -2, NameCommands, Access::kRead, KeyWords::kNone},
    {"config", -2, Config, Access::kRead, KeyWords::kNone},
    {"function", -2, FlushFunctions, Access::kRead, KeyWords::kNone},
    {"time", 1, Time, Access::kRead, KeyWords::kNone},
};

}  // namespace

absl::Span<const CommandSpec> ServerCommands() { return kServerCommands; }

}  // namespace slipstream::node::redis
