#include "node/store/expiry_watch.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "storage/ceilings.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

constexpr uint64_t kNever = ExpirySchedule::kNever;
// Turns for expiry are so far apart at least, so that keys which expire close together share one.
constexpr absl::Duration kTick = absl::Milliseconds(50);

uint64_t ToMs(absl::Time time) {
  return static_cast<uint64_t>(std::max<int64_t>(0, absl::ToUnixMillis(time)));
}

absl::Time FromMs(uint64_t ms) {
  return ms > INT64_MAX ? absl::InfiniteFuture() : absl::FromUnixMillis(static_cast<int64_t>(ms));
}

absl::Status TooOld(absl::string_view why) {
  return base::WithReason(absl::FailedPreconditionError(absl::StrCat(
                              why, "; drop all keys, and watch anew with the present state")),
                          gossip::kReasonTokenTooOld);
}

// What has expired by the result may be missing from a list: its value is dropped a grace after it
// has expired, and the floor collects it.
absl::Time ForgottenUntil(ReplicaStore& store, const ExpiryOptions& options, absl::Time now) {
  const absl::Time dropped_until = FromMs(ToMs(now - options.grace));
  const absl::Time horizon = FromMs(store.engine().floor().expiry_horizon_ms);
  // One in the future is left from a clock that was ahead, and binds no key that is written now.
  return horizon > now + options.clock_skew_max ? dropped_until : std::max(dropped_until, horizon);
}

// Keys that the client takes for expired are live again by such a clock. If it is only a little
// behind, they soon expire by it as well.
absl::Status CheckNotAhead(const ExpiryOptions& options, absl::Time told, absl::Time now) {
  if (told - now <= options.clock_skew_max) return absl::OkStatus();
  return TooOld(absl::StrCat("this watch has told of expiry by a clock that was ",
                             absl::FormatDuration(absl::Trunc(told - now, absl::Seconds(1))),
                             " ahead of the node's"));
}

size_t BytesOf(const storage::Record& record) {
  return sizeof(record) + record.key.size() + record.value.size();
}

}  // namespace

absl::Status CheckExpiryAge(ReplicaStore& store, const ExpiryOptions& options, absl::Time told,
                            absl::Time now) {
  if (told < ForgottenUntil(store, options, now)) {
    return TooOld("keys that have expired after this token may be forgotten by now");
  }
  return CheckNotAhead(options, told, now);
}

ExpiryWatch::ExpiryWatch(ReplicaStore* store, storage::ListRange range,
                         const ExpiryOptions& options)
    : store_(*store),
      range_(std::move(range)),
      options_(options),
      schedule_(options.schedule_bytes_max) {}

void ExpiryWatch::BeginAfter(absl::Time told) {
  sought_ms_ = ToMs(told) + 1;
  latest_ = told;
}

absl::Status ExpiryWatch::ReadClock(absl::Time now) {
  latest_ = std::max(latest_, now);
  return CheckNotAhead(options_, latest_, now);
}

absl::Status ExpiryWatch::Search(absl::Time now) {
  // Asked before the feed is read: what was healed by now is in it.
  if (doubted_ms_ != kNever && store_.CheckUndamaged().ok()) doubted_ms_ = kNever;
  // Else keys that are due could fill the schedule, and the pass would have found them in vain.
  if (has_backlog_ || now < NextPass()) return absl::OkStatus();
  if (!pass_.has_value()) {
    sought_ms_ = std::min(sought_ms_, schedule_.cut_ms());
    schedule_.ForgetCut();
    pass_.emplace(Pass{.list = {&store_, {.range = range_, .detail = ListDetail::kVersions}},
                       .began_at = now});
  }
  // What was live then has expired since, or is still live.
  const absl::Time told = FromMs(sought_ms_ - 1);
  SLIP_ASSIGN_OR_RETURN(const ListPage page, pass_->list.Next({}, told));
  // After the look, as the floor may have risen during it.
  SLIP_RETURN_IF_ERROR(CheckExpiryAge(store_, options_, told, now));
  for (const ListItem& item : page.items) schedule_.Set(item.key, item.version, item.expires_at_ms);
  if (!page.is_last) return absl::OkStatus();
  // Asked once, as it may wait. A key that was healed during the pass is in the feed.
  if (!store_.CheckUndamaged().ok()) doubted_ms_ = std::min(doubted_ms_, sought_ms_);
  pass_duration_ = std::max(now - pass_->began_at, absl::ZeroDuration());
  pass_.reset();
  sought_ms_ = kNever;
  return absl::OkStatus();
}

void ExpiryWatch::NoteShown(const Feed::Records& records, absl::Time now) {
  for (const auto& record : records) {
    schedule_.Set(record->key, record->version,
                  storage::IsHidden(*record, now) ? 0 : record->expires_at_ms);
  }
}

void ExpiryWatch::AddDue(absl::Time now, Feed::Records& records) {
  const auto has_due = [&] { return schedule_.first_ms() <= ToMs(now); };
  size_t bytes = 0;
  for (const auto& record : records) bytes += BytesOf(*record);
  const size_t event_bytes_max = sizeof(storage::Record) + storage::kKeyBytesCeiling;
  while (has_due() && bytes + event_bytes_max <= Feed::kQueueBytesMax) {
    records.push_back(std::make_shared<const storage::Record>(schedule_.TakeFirst()));
    bytes += BytesOf(*records.back());
  }
  has_backlog_ = has_due();
}

bool ExpiryWatch::IsCurrent(absl::Time now) const { return FirstUntoldMs() > ToMs(now); }

absl::Time ExpiryWatch::Told(absl::Time now) const {
  return FromMs(std::min({ToMs(now), FirstUntoldMs() - 1, doubted_ms_ - 1}));
}

absl::Time ExpiryWatch::NextTurn() const {
  const absl::Duration first = FromMs(schedule_.first_ms()) - absl::UnixEpoch();
  return std::min(NextPass(), absl::UnixEpoch() + absl::Ceil(first, kTick));
}

size_t ExpiryWatch::memory_bytes() const {
  return schedule_.bytes() + (pass_.has_value() ? pass_->list.memory_bytes() : 0);
}

uint64_t ExpiryWatch::FirstUntoldMs() const {
  return std::min({schedule_.first_ms(), schedule_.cut_ms(), sought_ms_});
}

absl::Time ExpiryWatch::NextPass() const {
  if (sought_ms_ != kNever) return absl::InfinitePast();
  // So early that it is over before the first key that was left out expires.
  return FromMs(schedule_.cut_ms()) - 2 * pass_duration_;
}

}  // namespace slipstream::node
