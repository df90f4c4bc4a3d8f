#include "node/redis/commands/keyspace.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"
#include "node/service/operation.h"

namespace slipstream::node::redis {

std::string Keyspace::UseKey(absl::string_view name) {
  if (!drafts_.empty()) WriteDraft(name);
  return absl::StrCat(prefix_, name);
}

absl::optional<Item> Keyspace::Find(absl::string_view name) {
  const absl::optional<Item> item = Read(UseKey(name));
  ++(item.has_value() ? hit_count_ : miss_count_);
  return item;
}

bool Keyspace::Exists(absl::string_view name) {
  const std::string key = UseKey(name);
  const bool exists = rules_.ModeOf(key) == Mode::kSession
                          ? Session(&update_, key, Session::Detail::kLiveness).Find().has_value()
                          : update_.ReadWithoutValue(key).found;
  ++(exists ? hit_count_ : miss_count_);
  return exists;
}

void Keyspace::ReadAhead(absl::Span<const absl::string_view> names, Session::Detail detail) {
  if (!update_.may_wait()) return;
  std::vector<std::string> records;
  for (const absl::string_view name : names) {
    const std::string key = absl::StrCat(prefix_, name);
    if (detail == Session::Detail::kValue) records.push_back(key);
    if (rules_.ModeOf(key) != Mode::kSession) continue;
    const Session::RecordKeys all = Session::RecordKeysOf(key);
    for (const std::string& each : Session::BesideValue(all)) records.push_back(each);
  }
  update_.ReadAhead(records);
}

absl::optional<Item> Keyspace::Read(const std::string& key) {
  if (rules_.ModeOf(key) == Mode::kSession) return Session(&update_, key).Find();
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
  if (const std::string key = UseKey(name); rules_.ModeOf(key) == Mode::kSession) {
    const absl::optional<absl::string_view> value = Session::FreshValueOf(key, update_);
    if (value.has_value() && TypeOf(*value) == type) {
      ++hit_count_;
      return value;
    }
  }
  SLIP_ASSIGN_OR_RETURN(const absl::optional<Item> item, Find(name, type));
  return item.has_value() ? absl::make_optional(item->value) : absl::nullopt;
}

absl::StatusOr<absl::string_view> Keyspace::FindElements(absl::string_view name, Type type) {
  SLIP_ASSIGN_OR_RETURN(const absl::optional<absl::string_view> value, FindValue(name, type));
  return value.has_value() && !update_.is_in_vain() ? *value : EmptyValue(type);
}

absl::StatusOr<absl::string_view> Keyspace::FindElementsToDecode(absl::string_view name,
                                                                 Type type) {
  SLIP_ASSIGN_OR_RETURN(const absl::string_view value, FindElements(name, type));
  SLIP_ASSIGN_OR_RETURN(const size_t count, redis::CountElements(value));
  HoldElements(std::min(count, value.size()));
  return update_.is_in_vain() ? EmptyValue(type) : value;
}

absl::StatusOr<Collection> Keyspace::FindCollection(absl::string_view name, Type type) {
  SLIP_ASSIGN_OR_RETURN(const absl::string_view value, FindElementsToDecode(name, type));
  return DecodeCollection(value);
}

absl::StatusOr<List> Keyspace::FindList(absl::string_view name) {
  SLIP_ASSIGN_OR_RETURN(const absl::string_view value, FindElementsToDecode(name, Type::kList));
  return DecodeList(value);
}

absl::StatusOr<SortedSet> Keyspace::FindSortedSet(absl::string_view name) {
  SLIP_ASSIGN_OR_RETURN(const absl::string_view value,
                        FindElementsToDecode(name, Type::kSortedSet));
  return DecodeSortedSet(value);
}

Stamp Keyspace::StampOf(absl::string_view name) {
  const std::string key = UseKey(name);
  return {Find(name).has_value(), rules_.ModeOf(key) == Mode::kSession
                                      ? Session(&update_, key).versions()
                                      : Session::Versions{update_.Read(key).version}};
}

void Keyspace::Put(absl::string_view name, std::string value, int64_t expires_at_ms) {
  const std::string key = UseKey(name);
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
      Refusal(R"(ERR a string must not begin with \xff\x00slip1, which marks other types)"));
}

void Keyspace::PutElements(absl::string_view name, std::string value, Expiry expiry) {
  const Type type = TypeOf(value);
  if (value == EmptyValue(type)) return Delete(name);
  if (expiry == Expiry::kKept) NoteIfShared(UseKey(name));
  const bool is_large = value.size() > update_.limits().value_bytes_max / 2;
  Put(name, std::move(value),
      expiry == Expiry::kKept ? Find(name).value_or(Item()).expires_at_ms : 0);
  if (!is_large || update_.is_provisional()) return;
  shared_.notices.Add(absl::StrCat("A Redis ", NameOf(type),
                                   " is beyond half of --value-bytes-max, at which it will take no "
                                   "more; redis-cli --memkeys finds it"),
                      update_.now());
}

// What the earlier active node wrote is older than this one's reign, within the clocks' difference.
void Keyspace::NoteIfShared(const std::string& key) {
  if (shared_.group == nullptr || rules_.ModeOf(key) != Mode::kLocal) return;
  const storage::ReadResult& read = update_.Read(key);
  if (!read.found || read.version.actor == shared_.service->replica->store().actor() ||
      !update_.counts())
    return;
  if (update_.now() - base::TimeFromHlc(read.version.hlc) + absl::Seconds(1) <
      shared_.group->active_for())
    shared_.notices.NoteSharedCollection(key, update_.now());
}

void Keyspace::PutExpiry(absl::string_view name, const Item& item, int64_t expires_at_ms) {
  if (expires_at_ms <= now_ms()) return Delete(name);
  const std::string key = absl::StrCat(prefix_, name);
  rules_.ModeOf(key) == Mode::kSession ? Session(&update_, key).PutExpiry(expires_at_ms)
                                       : Put(name, std::string(item.value), expires_at_ms);
}

void Keyspace::Delete(absl::string_view name) {
  const std::string key = UseKey(name);
  rules_.ModeOf(key) == Mode::kSession ? Session(&update_, key).LogOut() : update_.Delete(key);
}

}  // namespace slipstream::node::redis
