#include "node/redis/commands/expiry.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

absl::Status InvalidExpiryError(const Call& call) {
  return Error(absl::StrCat("ERR invalid expire time in '", absl::AsciiStrToLower(call.words[0]),
                            "' command"));
}

absl::StatusOr<int64_t> MomentOf(int64_t number, TimeForm form, const Call& call) {
  int64_t moment_ms = 0;
  if (__builtin_mul_overflow(number, form.unit_ms, &moment_ms) ||
      __builtin_add_overflow(moment_ms, form.is_relative ? call.keys.now_ms() : 0, &moment_ms))
    return InvalidExpiryError(call);
  if (form.is_relative) call.keys.update().NoteRelativeExpiry(moment_ms);
  return moment_ms;
}

struct ExpireConditions {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;

  bool Allow(const Item& item, int64_t wanted_ms) const {
    if (item.expires_at_ms == 0) return !xx && !gt;
    return !nx && (!gt || wanted_ms > item.expires_at_ms) &&
           (!lt || wanted_ms < item.expires_at_ms);
  }
};

absl::StatusOr<ExpireConditions> ConditionsOf(const Call& call) {
  ExpireConditions given;
  for (size_t index = 3; index < call.words.size(); ++index) {
    if (call.Is(index, "nx")) {
      given.nx = true;
    } else if (call.Is(index, "xx")) {
      given.xx = true;
    } else if (call.Is(index, "gt")) {
      given.gt = true;
    } else if (call.Is(index, "lt")) {
      given.lt = true;
    } else {
      return Error(absl::StrCat("ERR Unsupported option ", Abridged(call.words[index])));
    }
  }
  if (given.nx && (given.xx || given.gt || given.lt))
    return Error("ERR NX and XX, GT or LT options at the same time are not compatible");
  if (given.gt && given.lt)
    return Error("ERR GT and LT options at the same time are not compatible");
  return given;
}

template <const TimeForm& kForm>
absl::Status Expire(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const ExpireConditions conditions, ConditionsOf(call));
  SLIP_ASSIGN_OR_RETURN(const int64_t number, IntegerOf(call.words[2]));
  SLIP_ASSIGN_OR_RETURN(const int64_t moment_ms, MomentOf(number, kForm, call));
  const absl::optional<Item> item = call.keys.Find(call.key());
  const bool applies = item.has_value() && conditions.Allow(*item, moment_ms);
  if (applies) call.keys.PutExpiry(call.key(), *item, moment_ms);
  call.reply.Integer(applies);
  return absl::OkStatus();
}

template <const TimeForm& kForm>
absl::Status Ttl(const Call& call) {
  const absl::optional<Item> item = call.keys.Find(call.key());
  if (!item.has_value() || item->expires_at_ms == 0) {
    call.reply.Integer(item.has_value() ? -1 : -2);
  } else {
    const int64_t ms = item->expires_at_ms - (kForm.is_relative ? call.keys.now_ms() : 0);
    call.reply.Integer((std::max<int64_t>(ms, 0) + kForm.unit_ms / 2) / kForm.unit_ms);
  }
  return absl::OkStatus();
}

absl::Status Persist(const Call& call) {
  const Item item = call.keys.Find(call.key()).value_or(Item());
  if (item.expires_at_ms != 0) call.keys.Put(call.key(), std::string(item.value), 0);
  call.reply.Integer(item.expires_at_ms != 0);
  return absl::OkStatus();
}

constexpr CommandSpec kExpiryCommands[] = {
    {"expire", -3, Expire<kEx>, Access::kWrite},
    {"expireat", -3, Expire<kExAt>, Access::kWrite},
    {"expiretime", 2, Ttl<kExAt>},
    {"persist", 2, Persist, Access::kWrite},
    {"pexpire", -3, Expire<kPx>, Access::kWrite},
    {"pexpireat", -3, Expire<kPxAt>, Access::kWrite},
    {"pexpiretime", 2, Ttl<kPxAt>},
    {"pttl", 2, Ttl<kPx>},
    {"ttl", 2, Ttl<kEx>},
};

}  // namespace

absl::Span<const CommandSpec> ExpiryCommands() { return kExpiryCommands; }

absl::optional<TimeForm> TimeFormNamed(absl::string_view option) {
  if (absl::EqualsIgnoreCase(option, "ex")) return kEx;
  if (absl::EqualsIgnoreCase(option, "px")) return kPx;
  if (absl::EqualsIgnoreCase(option, "exat")) return kExAt;
  if (absl::EqualsIgnoreCase(option, "pxat")) return kPxAt;
  return absl::nullopt;
}

absl::StatusOr<int64_t> PositiveExpiryOf(absl::string_view word, TimeForm form, const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const int64_t number, IntegerOf(word));
  return number > 0 ? MomentOf(number, form, call) : InvalidExpiryError(call);
}

}  // namespace slipstream::node::redis
