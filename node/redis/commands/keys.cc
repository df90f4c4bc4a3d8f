// The commands for keys of any type.

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

absl::Status Del(const Call& call) {
  int64_t count = 0;
  for (const absl::string_view name : call.words.subspan(1)) {
    count += call.keys.Exists(name);
    call.keys.Delete(name);
  }
  call.reply.Integer(count);
  return absl::OkStatus();
}

absl::Status Exists(const Call& call) {
  int64_t count = 0;
  for (const absl::string_view name : call.words.subspan(1)) count += call.keys.Exists(name);
  call.reply.Integer(count);
  return absl::OkStatus();
}

absl::Status TellType(const Call& call) {
  const absl::optional<Item> item = call.keys.Find(call.key());
  call.reply.Simple(item.has_value() ? NameOf(TypeOf(item->value)) : "none");
  return absl::OkStatus();
}

// The bytes of the name and the value, wherever the node keeps them.
absl::Status Memory(const Call& call) {
  const bool has_samples = call.words.size() == 5 && call.Is(3, "samples");
  if (!call.Is(1, "usage") || (call.words.size() != 3 && !has_samples))
    return UnknownSubcommandError(call);
  const absl::optional<Item> item = call.keys.Find(call.words[2]);
  item.has_value() ? call.reply.Integer(call.words[2].size() + item->value.size())
                   : call.reply.Null();
  return absl::OkStatus();
}

absl::Status Rename(const Call& call) {
  const absl::optional<Item> item = call.keys.Find(call.key());
  if (!item.has_value()) return Error("ERR no such key");
  const absl::string_view target = call.words[2];
  const bool replaces = call.Is(0, "rename");
  const bool moves = replaces ? target != call.key() : !call.keys.Find(target).has_value();
  if (moves) {
    call.keys.Put(target, std::string(item->value), item->expires_at_ms);
    call.keys.Delete(call.key());
  }
  replaces ? call.reply.Ok() : call.reply.Integer(moves);
  return absl::OkStatus();
}

constexpr CommandSpec kKeyCommands[] = {
    {"del", -2, Del, Access::kWrite, KeyWords::kAll, Route::kEachKey},
    {"exists", -2, Exists, Access::kRead, KeyWords::kAll, Route::kEachKey},
    {"memory", -2, Memory, Access::kRead, KeyWords::kSecond},
    {"rename", 3, Rename, Access::kWrite, KeyWords::kTwo},
    {"renamenx", 3, Rename, Access::kWrite, KeyWords::kTwo},
    {"touch", -2, Exists, Access::kRead, KeyWords::kAll, Route::kEachKey},
    {"type", 2, TellType},
    {"unlink", -2, Del, Access::kWrite, KeyWords::kAll, Route::kEachKey},
};

}  // namespace

absl::Span<const CommandSpec> KeyCommands() { return kKeyCommands; }

}  // namespace slipstream::node::redis
