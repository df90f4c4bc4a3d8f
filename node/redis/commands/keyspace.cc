#include "node/redis/commands/keyspace.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"
#include "node/service/operation.h"

namespace slipstream::node::redis {

absl::optional<Item> Keyspace::Find(absl::string_view name) {
  const std::string key = absl::StrCat(prefix_, name);
  if (rules_.ModeOf(key) == Mode::kSession) {
    const Session session(&update_, key);
    if (!session.item().has_value()) update_.PreferMajorityRead();
    return session.item();
  }
  const storage::ReadResult& read = update_.Read(key);
  if (!read.found) return absl::nullopt;
  return Item{read.value, static_cast<int64_t>(read.expires_at_ms)};
}

absl::StatusOr<absl::optional<Item>> Keyspace::Find(absl::string_view name, Type type) {
  const absl::optional<Item> item = Find(name);
  if (item.has_value() && TypeOf(item->value) != type) return WrongTypeError();
  return item;
}

absl::StatusOr<absl::optional<absl::string_view>> Keyspace::FindValue(absl::string_view name,
                                                                      Type type) {
  if (const std::string key = absl::StrCat(prefix_, name); rules_.ModeOf(key) == Mode::kSession) {
    const absl::optional<absl::string_view> value = Session::FreshValueOf(key, update_);
    if (value.has_value() && TypeOf(*value) == type) return value;
  }
  SLIP_ASSIGN_OR_RETURN(const absl::optional<Item> item, Find(name, type));
  return item.has_value() ? absl::make_optional(item->value) : absl::nullopt;
}

absl::StatusOr<Collection> Keyspace::FindCollection(absl::string_view name, Type type) {
  SLIP_ASSIGN_OR_RETURN(const absl::optional<absl::string_view> value, FindValue(name, type));
  return value.has_value() && !update_.is_in_vain() ? DecodeCollection(*value) : Collection();
}

Stamp Keyspace::StampOf(absl::string_view name) {
  const std::string key = absl::StrCat(prefix_, name);
  return {Find(name).has_value(), rules_.ModeOf(key) == Mode::kSession
                                      ? Session(&update_, key).versions()
                                      : Session::Versions{update_.Read(key).version}};
}

void Keyspace::Put(absl::string_view name, std::string value, int64_t expires_at_ms) {
  const std::string key = absl::StrCat(prefix_, name);
  const Mode mode = rules_.ModeOf(key);
  // Whether the expiry that a serial key keeps has passed is for the leader's clock to say.
  if (expires_at_ms != 0 && expires_at_ms <= now_ms() &&
      (mode != Mode::kSerial || Find(name).value_or(Item()).expires_at_ms != expires_at_ms))
    return Delete(name);
  if (mode == Mode::kSession) return Session(&update_, key).Put(std::move(value), expires_at_ms);
  update_.Put(key, std::move(value), std::min<uint64_t>(expires_at_ms, kExpiryEndMs - 1));
}

void Keyspace::PutString(absl::string_view name, std::string value, int64_t expires_at_ms) {
  if (TypeOf(value) == Type::kString) return Put(name, std::move(value), expires_at_ms);
  update_.Fail(
      Error(R"(ERR a string must not begin with \xff\x00slip1, which marks hashes and sets)"));
}

void Keyspace::PutCollection(absl::string_view name, Type type, const Collection& collection) {
  if (collection.empty()) return Delete(name);
  Put(name, EncodeCollection(type, collection), Find(name).value_or(Item()).expires_at_ms);
}

void Keyspace::PutExpiry(absl::string_view name, const Item& item, int64_t expires_at_ms) {
  expires_at_ms <= now_ms() ? Delete(name) : Put(name, std::string(item.value), expires_at_ms);
}

void Keyspace::Delete(absl::string_view name) {
  const std::string key = absl::StrCat(prefix_, name);
  rules_.ModeOf(key) == Mode::kSession ? Session(&update_, key).LogOut() : update_.Delete(key);
}

}  // namespace slipstream::node::redis
