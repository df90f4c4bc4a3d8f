// The commands for hashes.

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "node/redis/commands/collections.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"
#include "node/redis/format/floats.h"

namespace slipstream::node::redis {
namespace {

absl::StatusOr<Collection> FindHash(const Call& call) {
  return call.keys.FindCollection(call.key(), Type::kHash);
}

// Sets the field that the call names.
absl::Status PutField(const Call& call, absl::string_view content) {
  return call.keys.ChangeFields(call.key(), Type::kHash, {{call.words[2], content}}).status();
}

absl::optional<absl::string_view> FieldOf(const Collection& hash, absl::string_view field) {
  const auto found = hash.find(field);
  return found == hash.end() ? absl::nullopt : absl::make_optional(found->second);
}

absl::Status HSet(const Call& call) {
  if (call.words.size() % 2 != 0) return ArityError(call.words[0]);
  FieldChanges changes;
  for (size_t index = 2; index < call.words.size(); index += 2)
    changes[call.words[index]] = call.words[index + 1];
  SLIP_ASSIGN_OR_RETURN(const size_t added_count,
                        call.keys.ChangeFields(call.key(), Type::kHash, changes));
  call.Is(0, "hmset") ? call.reply.Ok() : call.reply.Integer(added_count);
  return absl::OkStatus();
}

absl::Status HSetNx(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const auto content,
                        call.keys.FindField(call.key(), Type::kHash, call.words[2]));
  call.reply.Integer(!content.has_value());
  return content.has_value() ? absl::OkStatus() : PutField(call, call.words[3]);
}

absl::Status HGet(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const auto content,
                        call.keys.FindField(call.key(), Type::kHash, call.words[2]));
  call.Is(0, "hstrlen") ? call.reply.Integer(content.value_or("").size())
                        : call.reply.BulkOrNull(content);
  return absl::OkStatus();
}

absl::Status HMGet(const Call& call) {
  call.reply.Array(call.words.size() - 2);
  if (call.words.size() == 3) return HGet(call);
  SLIP_ASSIGN_OR_RETURN(const Collection hash, FindHash(call));
  for (const absl::string_view field : call.words.subspan(2))
    call.reply.BulkOrNull(FieldOf(hash, field));
  return absl::OkStatus();
}

absl::Status HGetAll(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Collection hash, FindHash(call));
  const bool has_fields = !call.Is(0, "hvals");
  const bool has_values = !call.Is(0, "hkeys");
  has_fields&& has_values ? call.reply.Map(hash.size()) : call.reply.Array(hash.size());
  for (const auto& [field, value] : hash) {
    if (has_fields) call.reply.Bulk(field);
    if (has_values) call.reply.Bulk(value);
  }
  return absl::OkStatus();
}

absl::Status HIncrBy(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const int64_t by, IntegerOf(call.words[3]));
  SLIP_ASSIGN_OR_RETURN(const auto content,
                        call.keys.FindField(call.key(), Type::kHash, call.words[2]));
  const absl::optional<int64_t> number = ParseInteger(content.value_or("0"));
  if (!number.has_value()) return Error("ERR hash value is not an integer");
  SLIP_ASSIGN_OR_RETURN(const int64_t sum, SumOf(*number, by));
  call.reply.Integer(sum);
  return PutField(call, absl::StrCat(sum));
}

absl::Status HIncrByFloat(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const long double by, AmountOf(call.words[3]));
  if (std::isinf(by)) return Error("ERR value is NaN or Infinity");
  SLIP_ASSIGN_OR_RETURN(const auto content,
                        call.keys.FindField(call.key(), Type::kHash, call.words[2]));
  const absl::optional<long double> amount = ParseAmount(content.value_or("0"));
  if (!amount.has_value()) return Error("ERR hash value is not a float");
  SLIP_ASSIGN_OR_RETURN(const std::string sum, SumOfAmounts(*amount, by));
  call.reply.Bulk(sum);
  return PutField(call, sum);
}

constexpr CommandSpec kHashCommands[] = {
    {"hdel", -3, For<DeleteFields, Type::kHash>, Access::kWrite},
    {"hexists", 3, For<HasField, Type::kHash>},
    {"hget", 3, HGet},
    {"hgetall", 2, HGetAll},
    {"hincrby", 4, HIncrBy, Access::kWrite},
    {"hincrbyfloat", 4, HIncrByFloat, Access::kWrite},
    {"hkeys", 2, HGetAll},
    {"hlen", 2, For<ReplyWithCount, Type::kHash>},
    {"hmget", -3, HMGet},
    {"hmset", -4, HSet, Access::kWrite},
    {"hscan", -3, For<ScanElements, Type::kHash>},
    {"hset", -4, HSet, Access::kWrite},
    {"hsetnx", 4, HSetNx, Access::kWrite},
    {"hstrlen", 3, HGet},
    {"hvals", 2, HGetAll},
};

}  // namespace

absl::Span<const CommandSpec> HashCommands() { return kHashCommands; }

}  // namespace slipstream::node::redis
