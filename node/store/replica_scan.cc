#include "node/store/replica_scan.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/record/record_check.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

// Entries copied out under a shard's lock at a time, whose records are read together.
constexpr size_t kChunkEntriesMax = 256;
// Bytes of records that are read together. More than the page has room for, if that is little: else
// its last items, or what is no item, would be read one by one.
constexpr size_t kReadBytesMin = 64 << 10;
constexpr size_t kReadBytesMax = 1 << 20;

absl::StatusOr<std::vector<storage::Entry>> ReadEntries(ReplicaStore& store, const ReadView& view,
                                                        const base::KeyId& first,
                                                        size_t count_max) {
  base::KeyId last;
  last.bytes.fill(0xff);
  std::vector<storage::Entry> entries;
  SLIP_RETURN_IF_ERROR(store.engine().VisitEntries(
      {.first = first, .last = last},
      [&](const storage::Entry& entry) {
        if (!view.Hides(entry.key_id, entry.version)) entries.push_back(entry);
        return entries.size() < count_max;
      },
      /*expected_count=*/count_max));
  return entries;
}

// Returns the item of `entry`, of which `record` was read; none if it is not, or by now no longer,
// to be listed.
absl::StatusOr<absl::optional<ScanItem>> MakeItem(const storage::Entry& entry,
                                                  absl::StatusOr<storage::Record> record,
                                                  const ScanOptions& options, absl::Time now) {
  if (absl::IsNotFound(record.status())) return absl::nullopt;
  if (absl::IsDataLoss(record.status())) {
    return base::WithReason(absl::DataLossError(absl::StrCat(
                                "scan at key_id ", absl::BytesToHexString(entry.key_id.view()),
                                ": ", record.status().message())),
                            base::kReasonRecordDamaged);
  }
  if (!record.ok()) return record.status();
  // It may have been replaced meanwhile.
  if (storage::IsHidden(*record, now)) return absl::nullopt;
  if (!absl::StartsWith(record->key, options.key_prefix)) return absl::nullopt;
  ScanItem item;
  item.value_digest =
      record->version == entry.version ? entry.value_digest : base::DigestOfValue(record->value);
  item.record = *std::move(record);
  if (options.keys_only) item.record.value.clear();
  return item;
}

// Returns what MakeItem makes of `entries`: of as many from the front as have no more than
// `bytes_max` bytes of records and of values, but of at least one. Damage ends the scan even where
// the page turns out to be full before it: what was read once is in quarantine, and nobody would
// hear of it.
absl::StatusOr<std::vector<absl::optional<ScanItem>>> ReadItems(
    ReplicaStore& store, absl::Span<const storage::Entry> entries, size_t bytes_max,
    const ScanOptions& options, absl::Time now) {
  std::vector<base::KeyId> key_ids;
  for (const storage::Entry& entry : entries) {
    if (!storage::IsHidden(entry, now)) key_ids.push_back(entry.key_id);
  }
  std::vector<absl::StatusOr<storage::Record>> records =
      store.engine().GetRecords(key_ids, bytes_max);
  std::vector<absl::optional<ScanItem>> items;
  size_t next_record = 0;
  for (const storage::Entry& entry : entries) {
    absl::optional<ScanItem> item;
    if (!storage::IsHidden(entry, now)) {
      if (next_record == records.size()) break;
      SLIP_ASSIGN_OR_RETURN(item, MakeItem(entry, std::move(records[next_record++]), options, now));
    }
    items.push_back(std::move(item));
  }
  return items;
}

// Adds items to `page` until it is full; returns whether it has the last one of the store.
absl::StatusOr<bool> Fill(ReplicaStore& store, const ScanOptions& options, const ReadView& view,
                          ScanPage& page) {
  const absl::Time now = view.clock().time();
  size_t visited_count = 0;
  size_t visited_bytes = 0;
  size_t bytes = 0;
  absl::optional<base::KeyId> next =
      options.after.has_value() ? base::Successor(*options.after) : base::KeyId{};
  while (next.has_value()) {
    const size_t room =
        std::min(options.items_max - page.items.size(), options.visited_max - visited_count);
    const size_t chunk_count_max = std::clamp<size_t>(room, 1, kChunkEntriesMax);
    SLIP_ASSIGN_OR_RETURN(const std::vector<storage::Entry> entries,
                          ReadEntries(store, view, *next, chunk_count_max));
    if (entries.empty()) return true;
    if (room == 0 || visited_bytes >= options.visited_bytes_max) return false;
    const size_t bytes_left =
        options.keys_only ? kReadBytesMax : options.bytes_max - std::min(bytes, options.bytes_max);
    SLIP_ASSIGN_OR_RETURN(
        std::vector<absl::optional<ScanItem>> items,
        ReadItems(store, entries, std::clamp(bytes_left, kReadBytesMin, kReadBytesMax), options,
                  now));
    for (size_t i = 0; i < items.size(); ++i) {
      if (items[i].has_value()) {
        bytes += PayloadBytes(items[i]->record);
        if (bytes > options.bytes_max && !page.items.empty()) return false;
        page.items.push_back(*std::move(items[i]));
      }
      ++visited_count;
      visited_bytes += entries[i].record_bytes;
      page.last_key_id = entries[i].key_id;
    }
    if (items.size() == entries.size() && entries.size() < chunk_count_max) return true;
    next = base::Successor(*page.last_key_id);
  }
  return true;
}

}  // namespace

absl::StatusOr<ScanPage> ScanStore(ReplicaStore& store, const ScanOptions& options,
                                   absl::Time now) {
  ScanPage page;
  const ReadView view = store.Read(now);
  SLIP_ASSIGN_OR_RETURN(const bool is_last, Fill(store, options, view, page));
  for (const ScanItem& item : page.items)
    SLIP_RETURN_IF_ERROR(view.clock().Check(item.record.expires_at_ms));
  if (is_last) page.last_key_id = absl::nullopt;
  page.lsn = store.ExposedLsn();
  return page;
}

}  // namespace slipstream::node
