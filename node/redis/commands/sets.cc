// The commands for sets.

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "node/redis/commands/collections.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

absl::Status SAdd(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(Collection set, call.keys.FindCollection(call.key(), Type::kSet));
  size_t count = 0;
  for (const absl::string_view member : call.words.subspan(2))
    count += set.try_emplace(member).second;
  if (count > 0) call.keys.PutCollection(call.key(), Type::kSet, set);
  call.reply.Integer(count);
  return absl::OkStatus();
}

absl::Status SMembers(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Collection set, call.keys.FindCollection(call.key(), Type::kSet));
  call.reply.Set(set.size());
  for (const auto& member : set) call.reply.Bulk(member.first);
  return absl::OkStatus();
}

absl::Status SMIsMember(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Collection set, call.keys.FindCollection(call.key(), Type::kSet));
  call.reply.Array(call.words.size() - 2);
  for (const absl::string_view member : call.words.subspan(2))
    call.reply.Integer(set.contains(member));
  return absl::OkStatus();
}

constexpr CommandSpec kSetCommands[] = {
    {"sadd", -3, SAdd, Access::kWrite},     {"scard", 2, CountFields<Type::kSet>},
    {"sismember", 3, HasField<Type::kSet>}, {"smembers", 2, SMembers},
    {"smismember", -3, SMIsMember},         {"srem", -3, DeleteFields<Type::kSet>, Access::kWrite},
    {"sscan", -3, ScanFields<Type::kSet>},
};

}  // namespace

absl::Span<const CommandSpec> SetCommands() { return kSetCommands; }

}  // namespace slipstream::node::redis
