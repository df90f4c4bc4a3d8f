#include "node/store/watcher.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "node/store/change_index.h"
#include "node/store/replica_store.h"

namespace slipstream::node {
namespace {

// Of one page of a catch-up.
constexpr size_t kListedMax = 1024;
constexpr size_t kPageBytesMax = 1 << 20;

// A write that nobody has made. So no node, of whatever version, simply goes on from a token that
// names it.
constexpr base::Version kStartOver{.hlc = 1, .actor = base::ActorId{0}};

// Any greater mark of that actor is the time of ExpiryWatch::Told, in Unix milliseconds.
absl::optional<absl::Time> TimeOf(const gossip::Token& token) {
  const uint64_t ms = std::min<uint64_t>(token.Of(kStartOver.actor), INT64_MAX);
  if (ms <= kStartOver.hlc) return absl::nullopt;
  return absl::FromUnixMillis(static_cast<int64_t>(ms));
}

base::Version MarkOf(absl::Time told) {
  return {.hlc = std::max(static_cast<uint64_t>(absl::ToUnixMillis(told)), kStartOver.hlc + 1),
          .actor = kStartOver.actor};
}

// Returns the part of `token` that a node covers if it covers `heads`.
gossip::Token Within(const gossip::Token& token, const gossip::Token& heads,
                     const gossip::Ledger& ledger) {
  gossip::Token part;
  for (const base::Version& version : token) {
    const base::Version clipped{std::min(version.hlc, heads.Of(version.actor)), version.actor};
    part.Add(ledger.Implies(heads, {version}) ? version : clipped);
  }
  return part;
}

}  // namespace

bool IsOfStartOver(const gossip::Token& token) {
  return token.Of(kStartOver.actor) == kStartOver.hlc;
}

gossip::Token WritesOf(gossip::Token token) {
  if (TimeOf(token).has_value()) token.RemoveThrough({UINT64_MAX, kStartOver.actor});
  return token;
}

absl::Status CheckAge(ReplicaStore& store, const gossip::Token& token) {
  if (store.ledger().Expand(token).Covers(store.floors().floor().deletes)) return absl::OkStatus();
  return base::WithReason(
      absl::FailedPreconditionError("a key was deleted after this token, and that is forgotten by "
                                    "now; drop all keys, and watch anew with the present state"),
      gossip::kReasonTokenTooOld);
}

absl::Status CheckAge(ReplicaStore& store, const WatchOptions& options, absl::Time now) {
  SLIP_RETURN_IF_ERROR(CheckAge(store, WritesOf(options.token.value())));
  const absl::optional<absl::Time> told = TimeOf(*options.token);
  if (!options.expiry.has_value() || !told.has_value()) return absl::OkStatus();
  return CheckExpiryAge(store, *options.expiry, *told, now);
}

bool IsOutOfReach(ReplicaStore& store, const gossip::Token& token) {
  const gossip::Token writes = WritesOf(token);
  if (store.ledger().Covers(writes)) return false;
  const std::shared_ptr<const gossip::MajorityView> view = store.feed().view();
  return std::none_of(view->marks.begin(), view->marks.end(), [&](const gossip::Token& marks) {
    return store.ledger().Implies(marks, writes);
  });
}

Watcher::Watcher(ReplicaStore* store, WatchOptions options, absl::AnyInvocable<void()> wake)
    : store_(*store),
      range_(std::move(options.range)),
      id_(store_.feed().Subscribe(range_, std::move(wake))),
      goal_(store_.ledger().Covered()) {
  const gossip::Ledger& ledger = store_.ledger();
  if (options.expiry.has_value()) {
    expiry_ = std::make_unique<ExpiryWatch>(store, range_, *options.expiry);
  }
  if (expiry_ != nullptr && !options.starts_over && !options.gives_present) {
    if (!options.token.has_value()) {
      expiry_look_back_ = absl::ZeroDuration();
    } else if (const absl::optional<absl::Time> told = TimeOf(*options.token)) {
      expiry_->BeginAfter(*told);
    } else {
      // The other half of the grace is left for the search.
      expiry_look_back_ = options.expiry->grace / 2;
    }
  }
  if (options.token.has_value()) options.token = WritesOf(*std::move(options.token));
  if (options.starts_over) {
    owes_start_over_ = true;
    present_.emplace(store, ListOptions{.range = range_});
    // Without what the node lacks: this watch may undo those writes, so the next must give them.
    const gossip::Token known =
        Within(ledger.Expand(options.token.value()), ledger.Expand(goal_), ledger);
    catch_up_ = CatchUp{.known = known, .leaves_out_live = true};
    told_ = ledger.Shorten(known);
    told_->Add(kStartOver);
  } else if (options.gives_present) {
    present_.emplace(store, ListOptions{.range = range_});
  } else if (options.token.has_value()) {
    told_ = handed_ = read_ = std::move(options.token);
    catch_up_ = CatchUp{.known = ledger.Expand(*read_)};
  } else {
    read_ = goal_;
  }
}

absl::StatusOr<WatchPage> Watcher::Next(absl::Time now) {
  if (store_.floors().is_stale()) return StaleError();
  WatchPage page{.starts_over = std::exchange(owes_start_over_, false),
                 .view = store_.feed().view()};
  const bool reads_store = present_.has_value() || catch_up_.has_value();
  // Asked before the feed is read: what was healed by now is in it.
  const bool is_healed = may_lack_key_ && !reads_store && store_.CheckUndamaged().ok();
  if (reads_store && !store_.CheckUndamaged().ok()) may_lack_key_ = true;
  if (expiry_ != nullptr) SLIP_RETURN_IF_ERROR(PrepareExpiry(reads_store, now));
  const bool may_skip = may_be_stale_;
  if (present_.has_value()) {
    SLIP_RETURN_IF_ERROR(ReadPresent(now, page));
  } else if (catch_up_.has_value()) {
    SLIP_RETURN_IF_ERROR(ReadMissed(now, page));
  } else {
    ReadFeed(page);
  }
  if (reads_store && !store_.CheckUndamaged().ok()) may_lack_key_ = true;
  if (is_healed && page.is_current) may_lack_key_ = false;
  if (!may_lack_key_) handed_ = read_;
  for (const auto& record : page.records) unnamed_.Add(record->version);
  const bool names_more = Tell(*page.view);
  page.token = told_;
  if (expiry_ != nullptr) AddExpiry(page.is_current && !may_skip, now, page);
  const ReadClock clock = store_.Read(now).clock();
  for (const auto& record : page.records) SLIP_RETURN_IF_ERROR(clock.Check(record->expires_at_ms));
  const bool is_cut_off = gossip::IsCutOff(*page.view);
  page.has_news = !page.records.empty() || page.fell_behind || page.starts_over || names_more ||
                  page.is_current != was_current_ || is_cut_off != was_cut_off_;
  was_current_ = page.is_current;
  was_cut_off_ = is_cut_off;
  page.lsn = store_.ExposedLsn();
  return page;
}

absl::Status Watcher::PrepareExpiry(bool reads_store, absl::Time now) {
  if (const auto look_back = std::exchange(expiry_look_back_, absl::nullopt)) {
    expiry_->BeginAfter(now - *look_back);
  }
  SLIP_RETURN_IF_ERROR(expiry_->ReadClock(now));
  return reads_store ? absl::OkStatus() : expiry_->Search(now);
}

void Watcher::AddExpiry(bool has_whole_feed, absl::Time now, WatchPage& page) {
  expiry_->NoteShown(page.records, now);
  // Else the client may be yet to hear that a key was renewed.
  if (has_whole_feed) expiry_->AddDue(now, page.records);
  page.is_current = page.is_current && expiry_->IsCurrent(now);
  page.next_turn = expiry_->NextTurn();
  if (page.token.has_value() && !IsOfStartOver(*page.token)) {
    page.token->Add(MarkOf(expiry_->Told(now)));
  }
}

bool Watcher::Tell(const gossip::MajorityView& view) {
  if (!handed_.has_value()) return false;
  const gossip::Ledger& ledger = store_.ledger();
  const gossip::Token named = Within(unnamed_, *handed_, ledger);
  const bool names_more = !told_.has_value() || !ledger.Implies(*told_, named);
  for (const base::Version& version : named) unnamed_.RemoveThrough(version);
  const gossip::Token spread = gossip::OnMajority(view, *handed_);
  // The first token is whole: the present state also shows deletes, by the keys that it lacks.
  if (!told_.has_value() || IsOfStartOver(*told_) || spread == *handed_) {
    told_ = handed_;
  } else {
    told_->Add(named);
    told_->Add(spread);
    told_ = ledger.Shorten(*std::move(told_));
  }
  return names_more;
}

absl::Status Watcher::ReadPresent(absl::Time now, WatchPage& page) {
  SLIP_ASSIGN_OR_RETURN(ListPage listed, present_->Next({}, now));
  for (ListItem& item : listed.items) {
    page.records.push_back(std::make_shared<const storage::Record>(
        storage::Record{.key = std::move(item.key),
                        .value = std::move(item.value),
                        .version = item.version,
                        .expires_at_ms = item.expires_at_ms}));
  }
  if (!listed.is_last) return absl::OkStatus();
  present_.reset();
  if (!catch_up_.has_value()) EndReading();
  return absl::OkStatus();
}

absl::Status Watcher::ReadMissed(absl::Time now, WatchPage& page) {
  std::vector<base::KeyId>& listed = catch_up_->listed;
  if (listed.empty()) {
    SLIP_ASSIGN_OR_RETURN(const ChangePage changes,
                          store_.changes().List(store_.engine(), {.known = catch_up_->known,
                                                                  .from = *catch_up_->next,
                                                                  .entries_max = kListedMax}));
    for (const auto& entry : changes.entries) listed.push_back(entry.key_id);
    catch_up_->next = changes.next;
  }
  // An entry does not know its key, so those of other ranges are read too.
  std::vector<absl::StatusOr<storage::Record>> records =
      store_.engine().GetRecords(listed, kPageBytesMax);
  listed.erase(listed.begin(), listed.begin() + records.size());
  const ReadView view = store_.Read(now);
  for (absl::StatusOr<storage::Record>& record : records) {
    if (absl::IsNotFound(record.status())) continue;  // It was collected a moment ago.
    if (!record.ok()) return record.status();
    if (!range_.Contains(record->key) || view.Hides(base::KeyIdOf(record->key), record->version))
      continue;
    if (catch_up_->leaves_out_live && !storage::IsHidden(*record, now)) continue;
    page.records.push_back(std::make_shared<const storage::Record>(*std::move(record)));
  }
  // After the look, as the floor may have risen during it.
  if (!catch_up_->leaves_out_live) SLIP_RETURN_IF_ERROR(CheckAge(store_, catch_up_->known));
  if (listed.empty() && !catch_up_->next.has_value()) EndReading();
  return absl::OkStatus();
}

void Watcher::EndReading() {
  catch_up_.reset();
  read_ = goal_;
  may_be_stale_ = true;
}

void Watcher::ReadFeed(WatchPage& page) {
  // Before the queue is taken: all that they cover was published by now.
  goal_ = store_.Published();
  absl::optional<Feed::Records> records = store_.feed().Take(id_);
  if (!records.has_value()) {
    page.fell_behind = true;
    catch_up_ = CatchUp{.known = store_.ledger().Expand(handed_.value_or(gossip::Token()))};
    return;
  }
  page.records = *std::move(records);
  if (std::exchange(may_be_stale_, false)) {
    std::erase_if(page.records, [this](const auto& record) { return store_.IsReplaced(*record); });
  }
  read_ = goal_;
  page.is_current = true;
}

}  // namespace slipstream::node
