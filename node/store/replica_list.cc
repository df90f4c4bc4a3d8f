#include "node/store/replica_list.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "storage/engine.h"
#include "storage/quoted_key.h"

namespace slipstream::node {
namespace {

// Keys that are asked of the index at a time, at most, beyond what a page has room for.
constexpr size_t kKeysAtOnceMax = 1000;
constexpr size_t kPagesAtOnceMax = 8;

using Keys = absl::Span<const absl::string_view>;
using EntrySpan = absl::Span<const absl::optional<storage::Entry>>;

bool IsLive(const absl::optional<storage::Entry>& entry, absl::Time now) {
  return entry.has_value() && !storage::IsHidden(*entry, now);
}

void AddVersions(Keys keys, EntrySpan entries, absl::Time now, ListPage& page) {
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!IsLive(entries[i], now)) continue;
    page.items.push_back({.key = std::string(keys[i]),
                          .version = entries[i]->version,
                          .expires_at_ms = entries[i]->expires_at_ms});
  }
}

absl::Status ValueError(absl::string_view key, const absl::Status& status) {
  if (!absl::IsDataLoss(status)) return status;
  return base::WithReason(
      absl::DataLossError(absl::StrCat("key ", storage::QuotedKey(key), ": ", status.message())),
      base::kReasonRecordDamaged);
}

// Adds those of `keys` that are live, with their values, until `page` is full. Returns how many of
// `keys` were dealt with. Without `entries`, it reads them all.
absl::StatusOr<size_t> AddValues(const ReadView& view, Keys keys, EntrySpan entries,
                                 size_t bytes_max, ListPage& page) {
  std::vector<absl::string_view> live_keys;
  std::vector<size_t> places;  // Of them in `keys`.
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!entries.empty() && !IsLive(entries[i], view.clock().time())) continue;
    live_keys.push_back(keys[i]);
    places.push_back(i);
  }
  std::vector<absl::StatusOr<storage::ReadResult>> reads = view.GetMany(live_keys, bytes_max);
  // Also of what the page has no room for: a damaged record is out of sight from now on.
  for (size_t i = 0; i < reads.size(); ++i) {
    if (!reads[i].ok()) return ValueError(live_keys[i], reads[i].status());
  }
  size_t bytes = 0;
  for (size_t i = 0; i < reads.size(); ++i) {
    storage::ReadResult& read = *reads[i];
    if (!read.found) continue;
    bytes += live_keys[i].size() + read.value.size();
    if (bytes > bytes_max && !page.items.empty()) return places[i];
    page.items.push_back({.key = std::string(live_keys[i]),
                          .value = std::move(read.value),
                          .version = read.version,
                          .expires_at_ms = read.expires_at_ms});
  }
  return reads.size() < places.size() ? places[reads.size()] : keys.size();
}

}  // namespace

storage::ListRange RestOf(storage::ListRange range, storage::KeyOrder order,
                          const std::string& key) {
  if (key.empty()) return range;
  if (order == storage::KeyOrder::kRising) {
    range.first = std::max(range.first, key + '\0');
  } else if (!range.end.has_value() || key < *range.end) {
    range.end = key;
  }
  return range;
}

ReplicaList::ReplicaList(ReplicaStore* store, ListOptions options)
    : store_(store), options_(std::move(options)), after_(options_.after) {}

absl::StatusOr<ListPage> ReplicaList::Next(const ListBounds& bounds, absl::Time now) {
  ListPage page;
  const ReadView view = store_->Read(now);
  if (next_key_ == keys_.size()) SLIP_RETURN_IF_ERROR(FindKeys(bounds, view.clock().time()));
  if (next_key_ < keys_.size()) SLIP_RETURN_IF_ERROR(AddItems(bounds, view, page));
  if (next_key_ == keys_.size()) {
    // Clear would keep the memory while a client takes its time.
    keys_ = storage::KeyBatch();
    next_key_ = 0;
    if (!passed_.empty()) after_ = std::exchange(passed_, {});
  }
  page.last_key = after_;
  page.is_last = has_last_key_ && next_key_ == keys_.size();
  page.lsn = store_->ExposedLsn();
  return page;
}

// Looks for the next keys; there may be none yet.
absl::Status ReplicaList::FindKeys(const ListBounds& bounds, absl::Time now) {
  keys_.Clear();
  next_key_ = 0;
  const storage::ListRange rest = this->rest();
  has_last_key_ = rest.is_empty();
  if (has_last_key_) return absl::OkStatus();
  // A new one each time: a client that is slow keeps none of the index's memory and files.
  const std::unique_ptr<storage::KeyList> index = store_->engine().ListKeys(rest, options_.order);
  if (index != nullptr) {
    const absl::Status status = ReadIndex(*index, bounds, now);
    if (status.ok()) search_.reset();
    // An index that cannot be read is built anew.
    if (!absl::IsUnavailable(status)) return status;
    keys_.Clear();
    passed_.clear();
  }
  return Search(rest, bounds.visited_max, now);
}

absl::Status ReplicaList::ReadIndex(storage::KeyList& index, const ListBounds& bounds,
                                    absl::Time now) {
  // To open the index costs as much as a page. So a long list takes the keys of several.
  const size_t items_max = std::max(
      bounds.items_max,
      std::min(std::min(bounds.items_max, bounds.visited_max) * page_count_, bounds.visited_max));
  page_count_ = std::min(2 * page_count_, kPagesAtOnceMax);
  // Most lists find what they want at once. Where much has expired, ever more is looked at.
  size_t count = items_max;
  for (size_t looked_at = 0; looked_at < bounds.visited_max && !index.has_ended() &&
                             keys_.size() < items_max && keys_.bytes() < bounds.bytes_max;
       looked_at += count) {
    if (looked_at != 0) count = std::min(2 * count, std::max(count, kKeysAtOnceMax));
    SLIP_ASSIGN_OR_RETURN(const storage::KeyBatch batch,
                          index.Next(count, bounds.bytes_max - keys_.bytes(), now));
    for (size_t i = 0; i < batch.size(); ++i) keys_.Add(batch[i]);
  }
  has_last_key_ = index.has_ended();
  passed_ = index.last_key();
  return absl::OkStatus();
}

absl::Status ReplicaList::Search(const storage::ListRange& rest, size_t visited_max,
                                 absl::Time now) {
  if (!search_.has_value()) search_.emplace(store_, rest, options_.order);
  const absl::StatusOr<bool> is_over = search_->Step(visited_max, now);
  if (absl::IsDataLoss(is_over.status()) && options_.detail != ListDetail::kValues) {
    return absl::OkStatus();
  }
  if (!is_over.ok()) return is_over.status();
  if (!*is_over) return absl::OkStatus();
  keys_ = search_->found();
  has_last_key_ = !search_->has_more();
  search_.reset();
  return absl::OkStatus();
}

// Deals with the next of `keys_`: with as many as the page has room for.
absl::Status ReplicaList::AddItems(const ListBounds& bounds, const ReadView& view, ListPage& page) {
  std::vector<absl::string_view> keys;
  size_t key_bytes = 0;
  for (size_t i = next_key_; i < keys_.size() && keys.size() < bounds.items_max; ++i) {
    key_bytes += keys_[i].size();
    if (key_bytes > bounds.bytes_max && !keys.empty()) break;
    keys.push_back(keys_[i]);
  }
  size_t done_count = keys.size();
  if (options_.detail == ListDetail::kKeys && view.trusts_key_index()) {
    for (const absl::string_view key : keys) page.items.push_back({.key = std::string(key)});
  } else if (options_.detail == ListDetail::kValues && view.trusts_values()) {
    SLIP_ASSIGN_OR_RETURN(done_count, AddValues(view, keys, {}, bounds.bytes_max, page));
  } else {
    SLIP_ASSIGN_OR_RETURN(const auto entries, view.GetEntries(keys));
    if (options_.detail == ListDetail::kValues) {
      SLIP_ASSIGN_OR_RETURN(done_count, AddValues(view, keys, entries, bounds.bytes_max, page));
    } else {
      AddVersions(keys, entries, view.clock().time(), page);
    }
  }
  after_ = std::string(keys[done_count - 1]);
  next_key_ += done_count;
  return absl::OkStatus();
}

size_t ReplicaList::memory_bytes() const {
  return keys_.bytes() + keys_.size() * sizeof(size_t) +
         (search_.has_value() ? search_->memory_bytes() : 0);
}

}  // namespace slipstream::node
