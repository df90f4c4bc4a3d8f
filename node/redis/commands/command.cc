#include "node/redis/commands/command.h"

#include <algorithm>

#include "absl/strings/ascii.h"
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

}  // namespace

const absl::flat_hash_map<absl::string_view, const CommandSpec*>& CommandTable() {
  static const auto* const kTable = [] {
    auto* const table = new absl::flat_hash_map<absl::string_view, const CommandSpec*>();
    for (const absl::Span<const CommandSpec> family :
         {ConnectionCommands(), ExpiryCommands(), HashCommands(), KeyCommands(), ScriptCommands(),
          ServerCommands(), SetCommands(), StringCommands(),
          absl::MakeConstSpan(kTransactionCommands)}) {
      for (const CommandSpec& spec : family) SLIP_CHECK(table->emplace(spec.name, &spec).second);
    }
    return table;
  }();
  return *kTable;
}

absl::StatusOr<const CommandSpec*> FindCommand(Words words) {
  const absl::string_view name = Abridged(words[0]);
  const auto found = CommandTable().find(absl::AsciiStrToLower(name));
  if (found == CommandTable().end())
    return Error(absl::StrCat("ERR unknown command '", name,
                              "'; COMMAND LIST names those that Slipstream has"));
  const CommandSpec& spec = *found->second;
  const int count = static_cast<int>(words.size());
  if (spec.arity > 0 ? count != spec.arity : count < -spec.arity) return ArityError(name);
  return &spec;
}

absl::InlinedVector<absl::string_view, 2> KeyNamesOf(const CommandSpec& spec, Words words) {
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
    case KeyWords::kCounted:
      names = names.subspan(2, std::max<int64_t>(0, ParseInteger(names[1]).value_or(0)));
      break;
    case KeyWords::kAll:
    case KeyWords::kPairs:
      break;
  }
  absl::InlinedVector<absl::string_view, 2> result;
  const size_t step = spec.key_words == KeyWords::kPairs ? 2 : 1;
  for (size_t index = 0; index < names.size(); index += step) result.push_back(names[index]);
  return result;
}

absl::Status UnknownSubcommandError(const Call& call) {
  return Error(absl::StrCat("ERR unknown subcommand '", Abridged(call.words[1]), "' of ",
                            absl::AsciiStrToUpper(call.words[0]),
                            ", or wrong number of arguments"));
}

}  // namespace slipstream::node::redis
