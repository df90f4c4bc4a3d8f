#include "node/redis/commands/session.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/digest.h"
#include "node/redis/format/key_rules.h"
#include "node/redis/format/resp.h"
#include "node/redis/format/stored_value.h"
#include "node/service/operation.h"

namespace slipstream::node::redis {
namespace {

enum RecordIndex { kSaved, kDeadline, kKeepAlive, kMarker };

constexpr int64_t kHourMs = 3'600'000;
constexpr int64_t kLifetimeMsMax = 30 * 24 * kHourMs;
constexpr int64_t kMarkerLifetimeMs = 2 * kLifetimeMsMax;
constexpr int64_t kReserveMsMin = kHourMs;
// An export and an import move the expiries of one batch apart by less than this.
constexpr int64_t kSameBatchMs = 5000;

int64_t EndOf(const storage::ReadResult& record) {
  if (!record.found) return 0;
  return record.expires_at_ms == 0 ? kExpiryEndMs - 1 : record.expires_at_ms;
}

struct Deadline {
  int64_t end_ms;
  int64_t lifetime_ms;
};

// Returns nothing unless `record` belongs to this save.
absl::optional<Deadline> DeadlineOf(const storage::ReadResult& saved,
                                    const storage::ReadResult& record) {
  const std::pair<absl::string_view, absl::string_view> words = absl::StrSplit(record.value, ' ');
  const absl::optional<int64_t> end_ms = ParseInteger(words.first);
  const absl::optional<int64_t> lifetime_ms = ParseInteger(words.second);
  if (!end_ms.has_value() || !lifetime_ms.has_value() ||
      std::abs(EndOf(record) - EndOf(saved)) >= kSameBatchMs)
    return absl::nullopt;
  return Deadline{std::min(*end_ms, EndOf(saved)), *lifetime_ms};
}

}  // namespace

Session::RecordKeys Session::RecordKeysOf(absl::string_view key) {
  return {std::string(key), absl::StrCat(kDeadlinePrefix, key), absl::StrCat(kKeepAlivePrefix, key),
          absl::StrCat(kMarkerPrefix, key)};
}

absl::optional<absl::string_view> Session::FreshValueOf(absl::string_view key, Update& update) {
  const storage::ReadResult& saved = update.Read(key);
  const absl::optional<Deadline> deadline =
      DeadlineOf(saved, update.Read(absl::StrCat(kDeadlinePrefix, key)));
  if (!deadline.has_value() || deadline->end_ms <= absl::ToUnixMillis(update.now()) ||
      update.Read(absl::StrCat(kMarkerPrefix, key)).found)
    return absl::nullopt;
  return saved.value;
}

Session::Session(Update* update, absl::string_view key)
    : update_(*update),
      now_ms_(absl::ToUnixMillis(update->now())),
      keys_(RecordKeysOf(key)),
      saved_(update->Read(keys_[kSaved])),
      deadline_(update->Read(keys_[kDeadline])),
      keep_alive_(update->Read(keys_[kKeepAlive])),
      marker_(update->Read(keys_[kMarker])) {
  ReadDeadline();
  end_ms_ = std::max(deadline_ms_, EndOf(keep_alive_));
  const absl::optional<absl::string_view> value = Value();
  if (!value.has_value() || end_ms_ <= now_ms_) return;
  if (marker_.found && marker_.value != base::Sha256(*value).view()) return;
  item_ = Item{*value, lifetime_ms_ == 0 ? 0 : end_ms_};
}

Session::Versions Session::versions() const {
  return {saved_.version, deadline_.version, keep_alive_.version, marker_.version};
}

void Session::Put(std::string value, int64_t expires_at_ms) {
  update_.RequireWritable(keys_[kSaved]);
  // Else it could be saved, but not kept alive.
  update_.Fail(CheckKeySize(keys_[kKeepAlive], update_.limits()));
  const int64_t lifetime_ms =
      expires_at_ms == 0 ? 0 : std::min(expires_at_ms - now_ms_, kLifetimeMsMax);
  const int64_t end_ms = now_ms_ + (lifetime_ms == 0 ? kLifetimeMsMax : lifetime_ms);
  if (!item_.has_value()) update_.PreferMajorityWrite();
  const bool is_unchanged =
      item_.has_value() && item_->value == value && (lifetime_ms == 0) == (lifetime_ms_ == 0);
  is_unchanged ? KeepAlive(end_ms, lifetime_ms) : Save(std::move(value), end_ms, lifetime_ms);
}

void Session::LogOut() {
  update_.PreferMajorityWrite();
  update_.Put(keys_[kMarker], "", now_ms_ + kMarkerLifetimeMs);
  for (const RecordIndex index : {kSaved, kDeadline, kKeepAlive}) update_.Delete(keys_[index]);
}

void Session::ReadDeadline() {
  deadline_ms_ = saved_until_ms_ = EndOf(saved_);
  if (const absl::optional<Deadline> deadline = DeadlineOf(saved_, deadline_)) {
    deadline_ms_ = deadline->end_ms;
    lifetime_ms_ = deadline->lifetime_ms;
  } else if (!saved_.found || saved_.expires_at_ms != 0) {
    lifetime_ms_ = std::max(saved_until_ms_, EndOf(keep_alive_)) - now_ms_;
  }
}

absl::optional<absl::string_view> Session::Value() const {
  if (saved_.found) return saved_.value;
  if (keep_alive_.value.empty()) return absl::nullopt;
  return keep_alive_.value == kEmptyCopy ? absl::string_view() : keep_alive_.value;
}

void Session::Save(std::string value, int64_t end_ms, int64_t lifetime_ms) {
  const int64_t reserve_ms =
      std::clamp(std::max(end_ms - now_ms_, lifetime_ms_), kReserveMsMin, kLifetimeMsMax);
  // Always in this order, so that of two saves the same one wins in each record.
  update_.Put(keys_[kSaved], std::move(value), end_ms + reserve_ms);
  update_.Put(keys_[kDeadline], absl::StrCat(end_ms, " ", lifetime_ms), end_ms + reserve_ms);
  if (marker_.found)
    update_.Put(keys_[kMarker], std::string(base::Sha256(saved_.value).view()),
                marker_.expires_at_ms);
  if (keep_alive_.found) update_.Delete(keys_[kKeepAlive]);
}

void Session::KeepAlive(int64_t end_ms, int64_t lifetime_ms) {
  if (std::abs(end_ms - end_ms_) <= (end_ms - now_ms_) / 100) return;
  if (end_ms < deadline_ms_) {
    update_.Put(keys_[kDeadline], absl::StrCat(end_ms, " ", lifetime_ms), saved_until_ms_);
    return update_.Delete(keys_[kKeepAlive]);
  }
  absl::string_view copy;
  if (saved_until_ms_ < end_ms + kReserveMsMin / 2)
    copy = item_->value.empty() ? kEmptyCopy : item_->value;
  update_.Put(keys_[kKeepAlive], std::string(copy), end_ms);
}

}  // namespace slipstream::node::redis
