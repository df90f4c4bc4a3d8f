#include "node/redis/commands/key_lister.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/key_id.h"
#include "base/status_macros.h"

namespace slipstream::node::redis {
namespace {

constexpr int kCursorBits = 52;

absl::StatusOr<std::vector<base::KeyId>> KeyIdsOfCursor(uint64_t cursor, const Shared& shared) {
  base::KeyPrefix prefix;
  for (int bit = kCursorBits - 1; bit >= 0; --bit)
    prefix = base::ExtendPrefix(prefix, ((cursor - 1) >> bit) & 1, 1);
  return shared.service->Read().FindKeyIds(base::RangeOf(prefix), 2);
}

}  // namespace

KeyLister::KeyLister(const Shared* shared, const std::string& prefix, const std::string& after,
                     Behind behind)
    : shared_(*shared) {
  for (Records* const records : {&values_, &keep_alives_}) {
    if (records == &keep_alives_ && !shared->rules->MayHaveSessions(prefix)) continue;
    records->list.emplace(
        shared->service,
        ListOptions{.range = storage::RangeOfPrefix(absl::StrCat(records->prefix, prefix)),
                    .detail = ListDetail::kKeys,
                    .after = after.empty() ? "" : absl::StrCat(records->prefix, after)},
        behind);
  }
}

absl::StatusOr<std::vector<std::string>> KeyLister::Next(size_t count_max) {
  SLIP_RETURN_IF_ERROR(Refill(values_, count_max));
  SLIP_RETURN_IF_ERROR(Refill(keep_alives_, count_max));
  std::vector<std::string> keys;
  while (!is_done() && !values_.is_dry() && !keep_alives_.is_dry()) {
    const bool is_value =
        keep_alives_.is_done() || (!values_.is_done() && values_.keys[0] <= keep_alives_.keys[0]);
    Records& least = is_value ? values_ : keep_alives_;
    const bool is_new = least.keys[0] != last_key_;
    last_key_ = std::move(least.keys[0]);
    least.keys.pop_front();
    if (!is_new) continue;
    last_prefix_ = least.prefix;
    if (is_value || shared_.rules->ModeOf(last_key_) == Mode::kSession) keys.push_back(last_key_);
  }
  return keys;
}

absl::StatusOr<absl::optional<uint64_t>> KeyLister::Cursor() const {
  if (last_key_.empty()) return absl::nullopt;
  const base::KeyId id = base::KeyIdOf(absl::StrCat(last_prefix_, last_key_));
  uint64_t bits = 0;
  for (int bit = 0; bit < kCursorBits; ++bit) bits = 2 * bits + id.bit(bit);
  SLIP_ASSIGN_OR_RETURN(const std::vector<base::KeyId> ids, KeyIdsOfCursor(bits + 1, shared_));
  return ids.size() == 1 ? absl::make_optional(bits + 1) : absl::nullopt;
}

absl::StatusOr<std::string> KeyLister::KeyOfCursor(uint64_t cursor, absl::string_view prefix,
                                                   const Shared& shared) {
  if (cursor == 0) return "";
  SLIP_ASSIGN_OR_RETURN(const std::vector<base::KeyId> ids, KeyIdsOfCursor(cursor, shared));
  if (ids.size() != 1) return "";
  const absl::StatusOr<std::string> found = shared.service->Read().KeyOf(ids[0]);
  if (absl::IsNotFound(found.status())) return "";
  SLIP_RETURN_IF_ERROR(found.status());
  absl::string_view key = *found;
  if (shared.rules->MayHaveSessions(prefix)) absl::ConsumePrefix(&key, kKeepAlivePrefix);
  return std::string(absl::StartsWith(key, prefix) ? key : "");
}

absl::Status KeyLister::Refill(Records& records, size_t count_max) {
  if (!records.is_dry()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const ListPage page, records.list->Next({.items_max = count_max}));
  for (const ListItem& item : page.items)
    records.keys.push_back(item.key.substr(records.prefix.size()));
  lsn_ = std::max(lsn_, page.lsn);
  if (page.is_last) records.list.reset();
  return absl::OkStatus();
}

}  // namespace slipstream::node::redis
