#include "node/watch/watcher.h"

#include <cstddef>
#include <memory>
#include <utility>

#include "base/status_macros.h"
#include "node/marks/change_index.h"

namespace slipstream::node {
namespace {

// Of one page of a pass.
constexpr size_t kListedMax = 1024;
constexpr size_t kPageBytesMax = 1 << 20;

}  // namespace

Watcher::Watcher(ReplicaStore* store, WatchOptions options, absl::AnyInvocable<void()> wake)
    : store_(*store),
      range_(std::move(options.range)),
      id_(store_.feed().Subscribe(range_, std::move(wake))),
      goal_(store_.ledger().Covered()) {
  if (options.gives_present) {
    present_.emplace(store, ListOptions{.range = range_});
  } else if (options.token.has_value()) {
    told_ = token_ = std::move(options.token);
    pass_ = Pass{.known = store_.ledger().Expand(*token_)};
  } else {
    token_ = goal_;
  }
}

absl::StatusOr<WatchPage> Watcher::Next(absl::Time now) {
  WatchPage page;
  const bool reads_store = present_.has_value() || pass_.has_value();
  // Asked before the feed is read: what was healed by now is in it.
  const bool is_healed = may_lack_key_ && !reads_store && store_.CheckUndamaged().ok();
  if (reads_store && !store_.CheckUndamaged().ok()) may_lack_key_ = true;
  if (present_.has_value()) {
    SLIP_RETURN_IF_ERROR(ReadPresent(now, page));
  } else if (pass_.has_value()) {
    SLIP_RETURN_IF_ERROR(ReadMissed(page));
  } else {
    ReadFeed(page);
  }
  if (reads_store && !store_.CheckUndamaged().ok()) may_lack_key_ = true;
  if (is_healed && page.is_current) may_lack_key_ = false;
  if (!may_lack_key_) told_ = token_;
  page.token = told_;
  page.lsn = store_.ExposedLsn();
  return page;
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
  if (listed.is_last) EndReading();
  return absl::OkStatus();
}

absl::Status Watcher::ReadMissed(WatchPage& page) {
  std::vector<base::KeyId>& listed = pass_->listed;
  if (listed.empty()) {
    SLIP_ASSIGN_OR_RETURN(
        const ChangePage changes,
        store_.changes().List(store_.engine(), pass_->known, *pass_->next, kListedMax));
    for (const auto& entry : changes.entries) listed.push_back(entry.key_id);
    pass_->next = changes.next;
  }
  // An entry does not know its key, so those of other ranges are read too.
  std::vector<absl::StatusOr<storage::Record>> records =
      store_.engine().GetRecords(listed, kPageBytesMax);
  listed.erase(listed.begin(), listed.begin() + records.size());
  for (absl::StatusOr<storage::Record>& record : records) {
    if (!record.ok()) return record.status();
    if (!range_.Contains(record->key)) continue;
    page.records.push_back(std::make_shared<const storage::Record>(*std::move(record)));
  }
  if (listed.empty() && !pass_->next.has_value()) EndReading();
  return absl::OkStatus();
}

void Watcher::EndReading() {
  present_.reset();
  pass_.reset();
  token_ = goal_;
  may_be_stale_ = true;
}

void Watcher::ReadFeed(WatchPage& page) {
  // Before the queue is taken: all that they cover was published by now.
  goal_ = store_.Published();
  absl::optional<Feed::Records> records = store_.feed().Take(id_);
  if (!records.has_value()) {
    page.fell_behind = true;
    pass_ = Pass{.known = store_.ledger().Expand(told_.value_or(Token()))};
    return;
  }
  page.records = *std::move(records);
  if (std::exchange(may_be_stale_, false)) {
    std::erase_if(page.records, [this](const auto& record) { return store_.IsReplaced(*record); });
  }
  token_ = goal_;
  page.is_current = true;
}

}  // namespace slipstream::node
