// The commands for the members of a set.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/random.h"
#include "base/status_macros.h"
#include "node/redis/commands/collections.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

// With repeats, a client could ask for any number.
constexpr int64_t kPicksMax = 1 << 20;

void PutSet(absl::string_view name, const Collection& set, const Call& call) {
  call.keys.PutElements(name, EncodeCollection(Type::kSet, set));
}

absl::Status SAdd(const Call& call) {
  FieldChanges changes;
  for (const absl::string_view member : call.words.subspan(2)) changes[member] = "";
  SLIP_ASSIGN_OR_RETURN(const size_t count,
                        call.keys.ChangeFields(call.key(), Type::kSet, changes));
  call.reply.Integer(count);
  return absl::OkStatus();
}

absl::Status SMembers(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Collection set, call.keys.FindCollection(call.key(), Type::kSet));
  ReplyWithSet(set, call.reply);
  return absl::OkStatus();
}

absl::Status SMIsMember(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Collection set, call.keys.FindCollection(call.key(), Type::kSet));
  call.reply.Array(call.words.size() - 2);
  for (const absl::string_view member : call.words.subspan(2))
    call.reply.Integer(set.contains(member));
  return absl::OkStatus();
}

absl::Status SMove(const Call& call) {
  const absl::string_view member = call.words[3];
  SLIP_ASSIGN_OR_RETURN(Collection source, call.keys.FindCollection(call.key(), Type::kSet));
  call.reply.Integer(source.contains(member));
  if (source.empty() || call.key() == call.words[2]) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(Collection target, call.keys.FindCollection(call.words[2], Type::kSet));
  if (source.erase(member) == 0) return absl::OkStatus();
  PutSet(call.key(), source, call);
  if (target.try_emplace(member).second) PutSet(call.words[2], target, call);
  return absl::OkStatus();
}

// Picks `count` different members. With a negative `count`, a member may be picked again.
List PickMembers(const Collection& set, int64_t count, const Call& call) {
  base::Random rng(absl::ToUnixNanos(call.shared.Now()));
  List rest, picked;
  for (const auto& member : set) rest.push_back(member.first);
  while (!rest.empty() && std::ssize(picked) < std::abs(count)) {
    std::swap(rest[rng.Next() % rest.size()], rest.back());
    picked.push_back(rest.back());
    if (count > 0) rest.pop_back();
  }
  return picked;
}

absl::Status SRandMember(const Call& call) {
  if (call.words.size() > 3) return SyntaxError();
  const bool has_count = call.words.size() == 3;
  SLIP_ASSIGN_OR_RETURN(const int64_t count, has_count ? IntegerOf(call.words[2]) : 1);
  if (count < -kPicksMax) return Refusal("ERR value is out of range");
  SLIP_ASSIGN_OR_RETURN(const Collection set, call.keys.FindCollection(call.key(), Type::kSet));
  const List picked = PickMembers(set, count, call);
  if (has_count) call.reply.Array(picked.size());
  if (!has_count && picked.empty()) call.reply.Null();
  for (const absl::string_view member : picked) call.reply.Bulk(member);
  return absl::OkStatus();
}

absl::Status SPop(const Call& call) {
  if (call.words.size() > 3) return SyntaxError();
  const bool has_count = call.words.size() == 3;
  SLIP_ASSIGN_OR_RETURN(const size_t count, has_count ? CountOf(call.words[2]) : 1);
  SLIP_ASSIGN_OR_RETURN(Collection set, call.keys.FindCollection(call.key(), Type::kSet));
  const List picked = PickMembers(set, count, call);
  if (has_count) call.reply.Set(picked.size());
  if (!has_count && picked.empty()) call.reply.Null();
  for (const absl::string_view member : picked) {
    call.reply.Bulk(member);
    set.erase(member);
  }
  if (!picked.empty()) PutSet(call.key(), set, call);
  return absl::OkStatus();
}

constexpr CommandSpec kSetCommands[] = {
    {"sadd", -3, SAdd, Access::kWrite},
    {"scard", 2, For<ReplyWithCount, Type::kSet>},
    {"sismember", 3, For<HasField, Type::kSet>},
    {"smembers", 2, SMembers},
    {"smismember", -3, SMIsMember},
    {"smove", 4, SMove, Access::kWrite, KeyWords::kTwo},
    {"spop", -2, SPop, Access::kWrite},
    {"srandmember", -2, SRandMember},
    {"srem", -3, For<DeleteFields, Type::kSet>, Access::kWrite},
    {"sscan", -3, For<ScanElements, Type::kSet>},
};

}  // namespace

absl::Span<const CommandSpec> SetCommands() { return kSetCommands; }

}  // namespace slipstream::node::redis
