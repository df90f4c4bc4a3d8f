#include "node/redis/commands/command.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

constexpr CommandSpec kTransactionCommands[] = {
    {"discard", 1, nullptr, Access::kRead, KeyWords::kNone, Route::kDiscard},
    {"exec", 1, nullptr, Access::kRead, KeyWords::kNone, Route::kExec},
    {"multi", 1, nullptr, Access::kRead, KeyWords::kNone, Route::kMulti},
    {"unwatch", 1, nullptr, Access::kRead, KeyWords::kNone, Route::kWatch},
    {"watch", -2, nullptr, Access::kRead, KeyWords::kAll, Route::kWatch},
};

// Clients and monitors try these by themselves, and do without them.
constexpr absl::string_view kProbes[] = {"client", "cluster",  "command", "latency",
                                         "module", "sentinel", "slowlog"};

// Anything else may be a secret that was typed in the wrong place, and stays out of the log.
bool LooksLikeCommand(absl::string_view name) {
  constexpr size_t kNameBytesMax = 24;
  const auto is_of_name = [](char each) {
    return absl::ascii_isalpha(each) || each == '.' || each == '_';
  };
  return !name.empty() && name.size() <= kNameBytesMax && absl::c_all_of(name, is_of_name);
}

absl::Status UnknownError(absl::string_view name, const std::string& line,
                          absl::string_view cause) {
  const bool is_missed =
      LooksLikeCommand(name) && !absl::c_linear_search(kProbes, absl::AsciiStrToLower(name));
  return is_missed ? Refusal(line, cause) : Error(line);
}

// `words` begins with the number of keys that follow it.
Words CountedKeys(Words words) {
  return words.subspan(1, std::max<int64_t>(0, ParseInteger(words[0]).value_or(0)));
}

}  // namespace

const absl::flat_hash_map<absl::string_view, const CommandSpec*>& CommandTable() {
  static const auto* const kTable = [] {
    auto* const table = new absl::flat_hash_map<absl::string_view, const CommandSpec*>();
    for (const absl::Span<const CommandSpec> family :
         {ConnectionCommands(), ExpiryCommands(), HashCommands(), InfoCommands(), KeyCommands(),
          ListCommands(), ListingCommands(), ScriptCommands(), SentinelCommands(), ServerCommands(),
          SetAlgebraCommands(), SetCommands(), SortedRangeCommands(), SortedSetCommands(),
          StringCommands(), SubscriptionCommands(), absl::MakeConstSpan(kTransactionCommands)}) {
      for (const CommandSpec& spec : family) SLIP_CHECK(table->emplace(spec.name, &spec).second);
    }
    return table;
  }();
  return *kTable;
}

absl::StatusOr<const CommandSpec*> FindCommand(Words words) {
  const absl::string_view name = Abridged(words[0]);
  const auto found = CommandTable().find(absl::AsciiStrToLower(name));
  // Newer versions of redis-cli send this before a scan, and bear no other error.
  if (found == CommandTable().end() && absl::EqualsIgnoreCase(name, "readonly"))
    return Error("ERR This instance has cluster support disabled");
  if (found == CommandTable().end())
    return UnknownError(name,
                        absl::StrCat("ERR unknown command '", name,
                                     "'; COMMAND LIST names those that Slipstream has"),
                        "Slipstream lacks that command");
  const CommandSpec& spec = *found->second;
  const int count = static_cast<int>(words.size());
  if (spec.arity > 0 ? count != spec.arity : count < -spec.arity) return ArityError(name);
  return &spec;
}

absl::InlinedVector<absl::string_view, 2> KeyNamesOf(const CommandSpec& spec, Words words) {
  absl::InlinedVector<absl::string_view, 2> result;
  Words names = words.subspan(1);
  switch (spec.key_words) {
    case KeyWords::kNone:
      return {};
    case KeyWords::kFirst:
      return {names[0]};
    case KeyWords::kSecond:
      names = names.subspan(1, 1);
      break;
    case KeyWords::kTwo:
      return {names[0], names[1]};
    case KeyWords::kCountedByFirst:
      names = CountedKeys(names);
      break;
    case KeyWords::kFirstAndCounted:
      result.push_back(names[0]);
      [[fallthrough]];
    case KeyWords::kCountedBySecond:
      names = CountedKeys(names.subspan(1));
      break;
    case KeyWords::kAll:
    case KeyWords::kPairs:
      break;
  }
  const size_t step = spec.key_words == KeyWords::kPairs ? 2 : 1;
  for (size_t index = 0; index < names.size(); index += step) result.push_back(names[index]);
  return result;
}

Access AccessToKey(const CommandSpec& spec, size_t index) {
  return index > 0 && absl::EndsWith(spec.name, "store") ? Access::kRead : spec.access;
}

absl::Status UnknownSubcommandError(const Call& call) {
  return UnknownError(
      call.words[0],
      absl::StrCat("ERR unknown subcommand '", Abridged(call.words[1]), "' of ",
                   absl::AsciiStrToUpper(call.words[0]), ", or wrong number of arguments"),
      "Slipstream lacks the subcommand");
}

}  // namespace slipstream::node::redis
