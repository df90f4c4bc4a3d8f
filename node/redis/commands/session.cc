#include "node/redis/commands/session.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/digest.h"
#include "gossip/marks/level.h"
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
// It outlives any saved value with its reserve, and no save gives its deadline that time to live.
constexpr int64_t kLongDeadlineMs = 2 * kLifetimeMsMax + kHourMs;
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

absl::optional<Deadline> ParseDeadline(absl::string_view text) {
  const std::pair<absl::string_view, absl::string_view> words = absl::StrSplit(text, ' ');
  const Deadline deadline{ParseInteger(words.first).value_or(-1),
                          ParseInteger(words.second).value_or(-1)};
  return deadline.end_ms < 0 || deadline.lifetime_ms < 0 ? absl::nullopt
                                                         : absl::make_optional(deadline);
}

bool ExpireTogether(const storage::ReadResult& saved, const storage::ReadResult& record) {
  return std::abs(EndOf(record) - EndOf(saved)) < kSameBatchMs;
}

// Whether one batch has written both.
bool AreOfOneSave(const storage::ReadResult& saved, const storage::ReadResult& record) {
  return saved.found && record.found && record.version.actor == saved.version.actor &&
         record.version > saved.version && record.expires_at_ms == saved.expires_at_ms;
}

// An import or a mirror gives new versions in any order, so an older deadline may count too.
bool Counts(const Deadline& deadline, const storage::ReadResult& saved,
            const storage::ReadResult& record) {
  const int64_t written_at_ms = deadline.end_ms - deadline.lifetime_ms;
  const int64_t long_since_ms = EndOf(record) - kLongDeadlineMs;
  const bool is_long = EndOf(record) > EndOf(saved) &&
                       written_at_ms > long_since_ms - kHourMs / 2 &&
                       written_at_ms < long_since_ms + kHourMs / 2;
  return record.version > saved.version || ExpireTogether(saved, record) || is_long;
}

// No question reaches a non-voter, so a session may be on its way from one.
bool OnlyVotersSave(const Replica& replica) {
  return absl::c_all_of(replica.view()->members, [](const MemberState& member) {
    return member.self || member.role == gossip::MemberRole::kVoter ||
           (member.summary.has_value() && member.summary->redis_rules_crc == 0);
  });
}

// Reads the records of a session together, and returns the saved value's.
const storage::ReadResult& ReadSaved(const Session::RecordKeys& keys, Session::Detail detail,
                                     Update& update) {
  const bool needs_value = detail == Session::Detail::kValue;
  update.ReadAhead(needs_value ? absl::MakeConstSpan(keys) : Session::BesideValue(keys));
  // A marker is held against the value.
  return needs_value || update.Read(keys[kMarker]).found ? update.Read(keys[kSaved])
                                                         : update.ReadWithoutValue(keys[kSaved]);
}

}  // namespace

Session::RecordKeys Session::RecordKeysOf(absl::string_view key) {
  return {std::string(key), absl::StrCat(kDeadlinePrefix, key), absl::StrCat(kKeepAlivePrefix, key),
          absl::StrCat(kMarkerPrefix, key)};
}

absl::optional<absl::string_view> Session::FreshValueOf(absl::string_view key, Update& update) {
  if (update.may_wait()) update.ReadAhead({std::string(key), absl::StrCat(kDeadlinePrefix, key)});
  const storage::ReadResult& saved = update.Read(key);
  const storage::ReadResult& record = update.Read(absl::StrCat(kDeadlinePrefix, key));
  const absl::optional<Deadline> deadline = ParseDeadline(record.value);
  if (!deadline.has_value() || !AreOfOneSave(saved, record) ||
      deadline->end_ms <= absl::ToUnixMillis(update.now()) ||
      update.Read(absl::StrCat(kMarkerPrefix, key)).found)
    return absl::nullopt;
  return saved.value;
}

Session::Session(Update* update, absl::string_view key, Detail detail)
    : update_(*update),
      now_ms_(absl::ToUnixMillis(update->now())),
      keys_(RecordKeysOf(key)),
      saved_(ReadSaved(keys_, detail, *update)),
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

absl::optional<Item> Session::Find() {
  if (!item_.has_value()) update_.Ask(keys_, gossip::Level::kQuorum);
  return item_;
}

Session::Versions Session::versions() const {
  return {saved_.version, deadline_.version, keep_alive_.version, marker_.version};
}

void Session::Put(std::string value, int64_t expires_at_ms) {
  const int64_t lifetime_ms = BeginWrite(expires_at_ms);
  if (!item_.has_value()) update_.PreferSpread(Spread::kMajority);
  const bool is_unchanged =
      item_.has_value() && item_->value == value && lifetime_ms != 0 && lifetime_ms_ != 0;
  is_unchanged ? KeepAlive(lifetime_ms) : Save(std::move(value), lifetime_ms);
}

void Session::PutExpiry(int64_t expires_at_ms) {
  const int64_t lifetime_ms = BeginWrite(expires_at_ms);
  if (!item_.has_value()) return;  // The update is in vain.
  // Such a record would outlive any deadline.
  const bool is_eternal = saved_.found && saved_.expires_at_ms == 0;
  is_eternal ? Save(std::string(item_->value), lifetime_ms) : KeepAlive(lifetime_ms);
}

void Session::LogOut() {
  update_.RequireWritable(keys_[kSaved]);
  const bool has_record = saved_.found || deadline_.found || keep_alive_.found || marker_.found;
  if (!has_record && OnlyVotersSave(*update_.service().replica) &&
      update_.Ask(keys_, gossip::Level::kAll))
    return;
  update_.PreferSpread(Spread::kAllReachable);
  update_.Put(keys_[kMarker], "", now_ms_ + kMarkerLifetimeMs);
  for (const RecordIndex index : {kSaved, kDeadline, kKeepAlive}) update_.Delete(keys_[index]);
}

void Session::ReadDeadline() {
  deadline_ms_ = saved_until_ms_ = EndOf(saved_);
  const absl::optional<Deadline> deadline = ParseDeadline(deadline_.value);
  const bool is_own = update_.HasWritten(keys_[kDeadline]);
  // The value's expiry includes the reserve, so in doubt it must not stand in.
  const bool is_in_doubt = !is_own && IsInDoubt();
  if (saved_.found && deadline.has_value() &&
      (is_own || is_in_doubt || Counts(*deadline, saved_, deadline_))) {
    deadline_ms_ = std::min(deadline->end_ms, saved_until_ms_);
    lifetime_ms_ = deadline->lifetime_ms;
  } else if (!saved_.found || saved_.expires_at_ms != 0) {
    if (is_in_doubt) deadline_ms_ = 0;
    lifetime_ms_ = std::max(saved_until_ms_, EndOf(keep_alive_)) - now_ms_;
  }
}

// No majority would do, as the save may have been made while its node was cut off.
bool Session::IsInDoubt() {
  if (!saved_.found || saved_.expires_at_ms == 0 || AreOfOneSave(saved_, deadline_)) return false;
  return !update_.HasBatchOf(std::max(saved_.version, deadline_.version), keys_[kDeadline]) &&
         !update_.Ask(keys_, gossip::Level::kAll);
}

absl::optional<absl::string_view> Session::Value() const {
  if (saved_.found) return saved_.value;
  if (keep_alive_.value.empty()) return absl::nullopt;
  return keep_alive_.value == kEmptyCopy ? absl::string_view() : keep_alive_.value;
}

int64_t Session::BeginWrite(int64_t expires_at_ms) {
  update_.RequireWritable(keys_[kSaved]);
  // Else it could be saved, but not kept alive.
  update_.Fail(CheckKeySize(keys_[kKeepAlive], update_.limits()));
  return expires_at_ms == 0 ? 0 : std::min(expires_at_ms - now_ms_, kLifetimeMsMax);
}

void Session::Save(std::string value, int64_t lifetime_ms) {
  const int64_t end_ms = now_ms_ + (lifetime_ms == 0 ? kLifetimeMsMax : lifetime_ms);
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

void Session::KeepAlive(int64_t lifetime_ms) {
  const int64_t end_ms = now_ms_ + lifetime_ms;
  const bool is_first_expiry = lifetime_ms_ == 0;
  if (!is_first_expiry && std::abs(end_ms - end_ms_) <= lifetime_ms / 100) return;
  if (is_first_expiry || end_ms < deadline_ms_) MoveDeadline(lifetime_ms);
  if (end_ms < deadline_ms_) return update_.Delete(keys_[kKeepAlive]);
  absl::string_view copy;
  if (saved_until_ms_ < end_ms + kReserveMsMin / 2)
    copy = item_->value.empty() ? kEmptyCopy : item_->value;
  update_.Put(keys_[kKeepAlive], std::string(copy), end_ms);
}

void Session::MoveDeadline(int64_t lifetime_ms) {
  // A save at another node may have a longer reserve than the value that is here.
  update_.Put(keys_[kDeadline], absl::StrCat(now_ms_ + lifetime_ms, " ", lifetime_ms),
              std::max(saved_until_ms_, now_ms_ + kLongDeadlineMs));
}

}  // namespace slipstream::node::redis
