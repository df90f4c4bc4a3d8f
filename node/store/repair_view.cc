#include "node/store/repair_view.h"

#include <algorithm>
#include <limits>

#include "base/coding.h"
#include "merkle/leaf.h"
#include "merkle/subtree.h"
#include "merkle/tree.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

// Changed buckets that are hashed for one digest, at most: a large subtree may have any number.
constexpr size_t kSettledBucketsMax = 64;

constexpr size_t kAheadCountMin = 32;
constexpr size_t kAheadCountMax = storage::Engine::kVisitLookEntriesMax;

constexpr size_t kAll = std::numeric_limits<size_t>::max();

}  // namespace

base::Digest RepairView::DigestOf(const base::KeyPrefix& prefix) {
  if (const auto kept = store_->tree().KeptDigestOf(prefix, kSettledBucketsMax)) {
    if (kept->is_settled) return kept->digest;
    // A stale digest might hide a write that the marks cover. No other node has this one.
    base::Digest unsettled;
    base::StoreLittle(store_->run(), unsettled.bytes.data());
    return unsettled;
  }
  merkle::SubtreeFolder folder(prefix.bit_count);
  for (const storage::Entry& entry : Read(base::RangeOf(prefix), kAll)) {
    if (!entry.tombstone) folder.Add(entry.key_id, merkle::DigestOfLeaf(LeafOf(entry)));
  }
  return folder.Finish().digest;
}

std::vector<merkle::EntrySummary> RepairView::ListEntries(const base::KeyRange& range,
                                                          size_t count_max) {
  std::vector<merkle::EntrySummary> summaries;
  for (const storage::Entry& entry : Read(range, count_max)) {
    if (summaries.size() == count_max) break;
    summaries.push_back({.key_id = entry.key_id, .version = entry.version});
  }
  return summaries;
}

absl::Span<const storage::Entry> RepairView::Read(const base::KeyRange& range, size_t count_max) {
  if (const auto recalled = Recall(range, count_max)) {
    was_recalled_ = true;
    return *recalled;
  }
  ahead_count_ = std::clamp(was_recalled_ ? 2 * ahead_count_ : ahead_count_ / 2, kAheadCountMin,
                            kAheadCountMax);
  was_recalled_ = false;
  entries_.clear();
  base::KeyId all_ones;
  all_ones.bytes.fill(0xff);
  read_ = base::KeyRange{.first = range.first, .last = all_ones};
  store_->VisitEntries(*read_, ahead_count_, [&](const storage::Entry& entry) {
    entries_.push_back(entry);
    const bool is_enough = entries_.size() >= count_max || range.last <= entry.key_id;
    if (!is_enough || entries_.size() < ahead_count_) return true;
    read_->last = entry.key_id;
    return false;
  });
  return *Recall(range, count_max);
}

absl::optional<absl::Span<const storage::Entry>> RepairView::Recall(const base::KeyRange& range,
                                                                    size_t count_max) const {
  if (!read_.has_value() || range.first < read_->first) return absl::nullopt;
  const auto is_before = [](const storage::Entry& entry, const base::KeyId& key_id) {
    return entry.key_id < key_id;
  };
  const auto begin = std::lower_bound(entries_.begin(), entries_.end(), range.first, is_before);
  auto end = std::lower_bound(begin, entries_.end(), range.last, is_before);
  if (end != entries_.end() && end->key_id == range.last) ++end;
  const auto count = static_cast<size_t>(end - begin);
  if (read_->last < range.last && count < count_max) return absl::nullopt;
  return absl::MakeConstSpan(entries_).subspan(static_cast<size_t>(begin - entries_.begin()),
                                               count);
}

}  // namespace slipstream::node
