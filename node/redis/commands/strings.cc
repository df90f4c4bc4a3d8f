// The commands for strings.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/expiry.h"

namespace slipstream::node::redis {
namespace {

absl::StatusOr<absl::optional<Item>> FindString(const Call& call) {
  return call.keys.Find(call.key(), Type::kString);
}

// An absent key counts as an empty string.
absl::StatusOr<Item> FindText(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const absl::optional<Item> item, FindString(call));
  return item.value_or(Item());
}

absl::Status Get(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const absl::optional<absl::string_view> value,
                        call.keys.FindValue(call.key(), Type::kString));
  value.has_value() ? call.reply.Bulk(*value) : call.reply.Null();
  return absl::OkStatus();
}

struct TimeOption {
  // Takes the option at `index` with its number, if it is one and contradicts no earlier one.
  bool Consume(const Call& call, size_t& index) {
    const absl::optional<TimeForm> named = TimeFormNamed(call.words[index]);
    if (!named.has_value() || form.value_or(*named) != *named || index + 1 == call.words.size())
      return false;
    form = named;
    number = call.words[++index];
    return true;
  }

  absl::StatusOr<int64_t> Expiry(const Call& call) const {
    return form.has_value() ? PositiveExpiryOf(number, *form, call) : 0;
  }

  absl::optional<TimeForm> form;
  absl::string_view number;
};

struct SetOptions {
  absl::optional<bool> must_exist;
  bool gets = false;
  bool keeps_ttl = false;
  TimeOption time;
};

absl::StatusOr<SetOptions> SetOptionsOf(const Call& call) {
  SetOptions options;
  for (size_t index = 3; index < call.words.size(); ++index) {
    if (call.Is(index, "nx") && options.must_exist != true) {
      options.must_exist = false;
    } else if (call.Is(index, "xx") && options.must_exist != false) {
      options.must_exist = true;
    } else if (call.Is(index, "get")) {
      options.gets = true;
    } else if (call.Is(index, "keepttl")) {
      options.keeps_ttl = true;
    } else if (!options.time.Consume(call, index)) {
      return SyntaxError();
    }
  }
  if (options.keeps_ttl && options.time.form.has_value()) return SyntaxError();
  return options;
}

absl::Status Set(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const SetOptions options, SetOptionsOf(call));
  SLIP_ASSIGN_OR_RETURN(int64_t expires_at_ms, options.time.Expiry(call));
  if (options.gets) SLIP_RETURN_IF_ERROR(Get(call));
  if (options.keeps_ttl) expires_at_ms = call.keys.Find(call.key()).value_or(Item()).expires_at_ms;
  const bool applies = !options.must_exist.has_value() ||
                       *options.must_exist == call.keys.Find(call.key()).has_value();
  if (applies) call.keys.PutString(call.key(), std::string(call.words[2]), expires_at_ms);
  if (!options.gets) applies ? call.reply.Ok() : call.reply.Null();
  return absl::OkStatus();
}

template <const TimeForm& kForm>
absl::Status SetEx(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const int64_t expires_at_ms, PositiveExpiryOf(call.words[2], kForm, call));
  call.keys.PutString(call.key(), std::string(call.words[3]), expires_at_ms);
  call.reply.Ok();
  return absl::OkStatus();
}

absl::Status GetEx(const Call& call) {
  TimeOption time;
  bool persists = false;
  for (size_t index = 2; index < call.words.size(); ++index) {
    if (call.Is(index, "persist")) {
      persists = true;
    } else if (!time.Consume(call, index)) {
      return SyntaxError();
    }
  }
  if (persists && time.form.has_value()) return SyntaxError();
  SLIP_RETURN_IF_ERROR(Get(call));
  const absl::optional<Item> item = call.keys.Find(call.key());
  if (!item.has_value()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const int64_t expires_at_ms, time.Expiry(call));
  if (expires_at_ms != 0) call.keys.PutExpiry(call.key(), *item, expires_at_ms);
  if (persists && item->expires_at_ms != 0) call.keys.Put(call.key(), std::string(item->value), 0);
  return absl::OkStatus();
}

absl::Status GetDel(const Call& call) {
  SLIP_RETURN_IF_ERROR(Get(call));
  call.keys.Delete(call.key());
  return absl::OkStatus();
}

void PutPairs(const Call& call) {
  for (size_t index = 1; index < call.words.size(); index += 2)
    call.keys.PutString(call.words[index], std::string(call.words[index + 1]), 0);
}

absl::Status GetSet(const Call& call) {
  SLIP_RETURN_IF_ERROR(Get(call));
  PutPairs(call);
  return absl::OkStatus();
}

absl::Status MGet(const Call& call) {
  call.keys.ReadAhead(call.words.subspan(1), Session::Detail::kValue);
  call.reply.Array(call.words.size() - 1);
  for (const absl::string_view name : call.words.subspan(1)) {
    const absl::optional<Item> item = call.keys.Find(name);
    item.has_value() && TypeOf(item->value) == Type::kString ? call.reply.Bulk(item->value)
                                                             : call.reply.Null();
  }
  return absl::OkStatus();
}

absl::Status MSet(const Call& call) {
  if (call.words.size() % 2 == 0) return ArityError(call.words[0]);
  PutPairs(call);
  call.reply.Ok();
  return absl::OkStatus();
}

absl::Status MSetNx(const Call& call) {
  if (call.words.size() % 2 == 0) return ArityError(call.words[0]);
  bool applies = true;
  for (size_t index = 1; applies && index < call.words.size(); index += 2)
    applies = !call.keys.Find(call.words[index]).has_value();
  if (applies) PutPairs(call);
  call.reply.Integer(applies);
  return absl::OkStatus();
}

template <int kSign>
absl::Status Incr(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const int64_t by, IntegerOf(call.words.size() > 2 ? call.words[2] : "1"));
  if (kSign < 0 && by == std::numeric_limits<int64_t>::min())
    return Error("ERR decrement would overflow");
  SLIP_ASSIGN_OR_RETURN(const absl::optional<Item> found, FindString(call));
  const Item item = found.value_or(Item{"0"});
  SLIP_ASSIGN_OR_RETURN(const int64_t number, IntegerOf(item.value));
  SLIP_ASSIGN_OR_RETURN(const int64_t sum, SumOf(number, kSign * by));
  call.keys.Put(call.key(), absl::StrCat(sum), item.expires_at_ms);
  call.reply.Integer(sum);
  return absl::OkStatus();
}

absl::Status IncrByFloat(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const absl::optional<Item> found, FindString(call));
  const Item item = found.value_or(Item{"0"});
  SLIP_ASSIGN_OR_RETURN(const long double amount, AmountOf(item.value));
  SLIP_ASSIGN_OR_RETURN(const long double by, AmountOf(call.words[2]));
  SLIP_ASSIGN_OR_RETURN(std::string sum, SumOfAmounts(amount, by));
  call.reply.Bulk(sum);
  call.keys.Put(call.key(), std::move(sum), item.expires_at_ms);
  return absl::OkStatus();
}

absl::Status Append(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Item item, FindText(call));
  call.reply.Integer(item.value.size() + call.words[2].size());
  call.keys.PutString(call.key(), absl::StrCat(item.value, call.words[2]), item.expires_at_ms);
  return absl::OkStatus();
}

absl::Status StrLen(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Item item, FindText(call));
  call.reply.Integer(item.value.size());
  return absl::OkStatus();
}

absl::Status GetRange(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const int64_t first, IntegerOf(call.words[2]));
  SLIP_ASSIGN_OR_RETURN(const int64_t last, IntegerOf(call.words[3]));
  SLIP_ASSIGN_OR_RETURN(const Item item, FindText(call));
  const int64_t size = item.value.size();
  const auto index_of = [size](int64_t place) {
    return std::clamp<int64_t>(place < 0 ? size + place : place, 0, size);
  };
  const bool is_backwards = (last < first && first < 0) || index_of(last) < index_of(first);
  call.reply.Bulk(is_backwards ? ""
                               : item.value.substr(0, index_of(last) + 1).substr(index_of(first)));
  return absl::OkStatus();
}

absl::Status SetRange(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const int64_t offset, IntegerOf(call.words[2]));
  if (offset < 0) return Error("ERR offset is out of range");
  SLIP_ASSIGN_OR_RETURN(const Item item, FindText(call));
  const absl::string_view part = call.words[3];
  if (part.empty()) return StrLen(call);
  const size_t end = offset + part.size();
  if (end > call.keys.update().limits().value_bytes_max)
    return Refusal("ERR string exceeds maximum allowed size (--value-bytes-max)");
  std::string value(item.value);
  value.resize(std::max(value.size(), end));
  part.copy(&value[offset], part.size());
  call.reply.Integer(value.size());
  call.keys.PutString(call.key(), std::move(value), item.expires_at_ms);
  return absl::OkStatus();
}

constexpr CommandSpec kStringCommands[] = {
    {"append", 3, Append, Access::kWrite},
    {"decr", 2, Incr<-1>, Access::kWrite},
    {"decrby", 3, Incr<-1>, Access::kWrite},
    {"get", 2, Get},
    {"getdel", 2, GetDel, Access::kWrite},
    {"getex", -2, GetEx, Access::kWrite},
    {"getrange", 4, GetRange},
    {"getset", 3, GetSet, Access::kWrite},
    {"incr", 2, Incr<1>, Access::kWrite},
    {"incrby", 3, Incr<1>, Access::kWrite},
    {"incrbyfloat", 3, IncrByFloat, Access::kWrite},
    {"mget", -2, MGet, Access::kRead, KeyWords::kAll, Route::kEachKey},
    {"mset", -3, MSet, Access::kWrite, KeyWords::kPairs},
    {"msetnx", -3, MSetNx, Access::kWrite, KeyWords::kPairs},
    {"psetex", 4, SetEx<kPx>, Access::kWrite},
    {"set", -3, Set, Access::kWrite},
    {"setex", 4, SetEx<kEx>, Access::kWrite},
    {"setnx", 3, MSetNx, Access::kWrite},
    {"setrange", 4, SetRange, Access::kWrite},
    {"strlen", 2, StrLen},
    {"substr", 4, GetRange},
};

}  // namespace

absl::Span<const CommandSpec> StringCommands() { return kStringCommands; }

}  // namespace slipstream::node::redis
