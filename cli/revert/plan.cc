#include "cli/revert/plan.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "cli/revert/lock_rule.h"
#include "cli/sessions/session_records.h"
#include "cli/sessions/session_sorter.h"
#include "cli/transfer/item_json.h"
#include "node/mirror/state/anchor.h"
#include "node/mirror/state/prefixes.h"

namespace slipstream::cli {
namespace {

using Item = v1::ScanResponse::Item;

// Versions do not count: those of a key that was reverted are new.
bool IsSameItem(const std::optional<Item>& a, const std::optional<Item>& b) {
  if (!a.has_value() || !b.has_value()) return a.has_value() == b.has_value();
  return a->value() == b->value() && IsSameExpiry(a->expires_at_ms(), b->expires_at_ms());
}

// One of the two is there.
Change ChangeOf(std::optional<Item> saved, const std::optional<Item>& live) {
  Change change{.key = live.has_value() ? live->key() : saved->key(),
                .is_kept = IsSameItem(saved, live)};
  if (live.has_value()) {
    change.kind = saved.has_value() ? ChangeKind::kOverwrite : ChangeKind::kDelete;
    change.compared = VersionOf(live->version());
  }
  if (saved.has_value() && !change.is_kept) {
    change.value = std::move(*saved->mutable_value());
    change.expires_at_ms = saved->expires_at_ms();
  }
  return change;
}

// Not thread-safe.
class Planner {
 public:
  Planner(const RevertScope* scope, RevertNode* node, ChangeQueue* queue, MirrorWarnings* warnings,
          Progress* progress)
      : scope_(*scope),
        client_(node->client()),
        locks_(node->status()),
        queue_(*queue),
        warnings_(*warnings),
        progress_(*progress) {}

  // Both sides come in byte order, so one key of each is held.
  absl::Status CompareKeys(SnapshotKeys& snapshot) {
    SLIP_ASSIGN_OR_RETURN(std::optional<Item> saved, snapshot.Next());
    const auto take_saved = [&](std::optional<Item> live) -> absl::Status {
      SLIP_RETURN_IF_ERROR(Compare({std::move(saved)}, {std::move(live)}));
      SLIP_ASSIGN_OR_RETURN(saved, snapshot.Next());
      return absl::OkStatus();
    };
    const auto take_live = [&](const Item& live) -> absl::Status {
      while (saved.has_value() && saved->key() < live.key())
        SLIP_RETURN_IF_ERROR(take_saved(std::nullopt));
      return saved.has_value() && saved->key() == live.key() ? take_saved(live)
                                                             : Compare({}, {live});
    };
    SLIP_RETURN_IF_ERROR(List(scope_.range, take_live));
    while (saved.has_value()) SLIP_RETURN_IF_ERROR(take_saved(std::nullopt));
    return absl::OkStatus();
  }

  absl::Status CompareSessions(SnapshotKeys& snapshot) {
    SessionSorter sorter;
    const auto take_saved = [&](const Client::Items& saved) {
      return sorter.Add(SessionSorter::Side::kWanted, saved);
    };
    const auto take_live = [&](const Item& live) {
      return sorter.Add(SessionSorter::Side::kHeld, live);
    };
    SLIP_RETURN_IF_ERROR(snapshot.List(take_saved));
    SLIP_ASSIGN_OR_RETURN(const std::vector<v1::KeyRange> ranges, SessionRangesOf(scope_.range));
    for (const v1::KeyRange& range : ranges) SLIP_RETURN_IF_ERROR(List(range, take_live));
    while (true) {
      SLIP_ASSIGN_OR_RETURN(std::optional<SortedSession> sorted, sorter.Next());
      if (!sorted.has_value()) return absl::OkStatus();
      SLIP_RETURN_IF_ERROR(Compare(std::move(sorted->wanted), sorted->held));
    }
  }

  const RevertPlan& plan() const { return plan_; }

 private:
  absl::Status List(const v1::KeyRange& range, absl::FunctionRef<absl::Status(const Item&)> take) {
    v1::ListRequest request;
    *request.mutable_range() = range;
    const bool needs_values = !scope_.is_missing_only || scope_.covers_sessions;
    request.set_detail(needs_values ? v1::LIST_DETAIL_VALUES : v1::LIST_DETAIL_KEYS);
    return client_.List(request, [&](const Client::Items& items) -> absl::Status {
      for (const Item& item : items) SLIP_RETURN_IF_ERROR(take(item));
      amount_.key_count += static_cast<uint64_t>(items.size());
      progress_.Show(amount_);
      return absl::OkStatus();
    });
  }

  // An ordinary key is like a session that has only its saved value.
  absl::Status Compare(SessionItems saved, const SessionItems& live) {
    if (Spares(live[kSavedValue], plan_.held_locks)) return absl::OkStatus();
    if (Spares(saved[kSavedValue], plan_.saved_locks)) saved = {};
    const bool stays = scope_.is_missing_only ? HasUnhiddenValue(live) || !HasUnhiddenValue(saved)
                                              : absl::c_equal(saved, live, IsSameItem);
    if (!stays && SparesUpload(saved[kSavedValue], live[kSavedValue])) return absl::OkStatus();
    bool is_begun = false;
    for (const SessionRecord record : kSessionRecords) {
      if (stays && saved[record].has_value() && live[record].has_value()) ++plan_.equal_count;
      if (stays || (!saved[record].has_value() && !live[record].has_value())) continue;
      Change change = ChangeOf(std::move(saved[record]), live[record]);
      change.joins_previous = std::exchange(is_begun, true);
      SLIP_RETURN_IF_ERROR(Push(change));
    }
    return absl::OkStatus();
  }

  // Returns whether `item` is not to be reverted, and notes a lock.
  bool Spares(const std::optional<Item>& item, KeyTally& locks) const {
    if (!item.has_value()) return false;
    // An older generation would let a clone of an edge pass.
    if (node::IsKeptByMirrors(item->key(), item->value())) return true;
    if (scope_.includes_locks || !locks_.IsLock(*item)) return false;
    locks.Add(item->key());
    return true;
  }

  // Returns whether a key that differs stays as its edge has it, and notes it.
  bool SparesUpload(const std::optional<Item>& saved, const std::optional<Item>& live) {
    if (!saved.has_value() && !live.has_value()) return false;
    const std::string& key = live.has_value() ? live->key() : saved->key();
    // What an upload has set aside begins with the key of its anchor.
    const absl::string_view name = absl::StripPrefix(key, node::kAnchorPrefix);
    // Uploads do not overlap, so only the last one up to a key can have it.
    auto upload = scope_.spared_uploads.upper_bound(std::string(name));
    if (upload == scope_.spared_uploads.begin()) return false;
    const auto& [prefix, keeps] = *--upload;
    const bool is_aside = absl::StartsWith(key, node::ReplacedAtHubPrefixOf(prefix));
    if (!is_aside && (!absl::StartsWith(key, prefix) || (keeps && !live.has_value()))) return false;
    plan_.uploaded.Add(key);
    return true;
  }

  absl::Status Push(const Change& change) {
    if (change.is_kept) {
      ++plan_.equal_count;
    } else {
      plan_.changes[change.kind].Add(change.key);
      warnings_.NoteKey(change.key);
    }
    return queue_.Push(change);
  }

  const RevertScope& scope_;
  Client& client_;
  const LockRule locks_;
  ChangeQueue& queue_;
  MirrorWarnings& warnings_;
  Progress& progress_;
  Amount amount_;
  RevertPlan plan_;
};

}  // namespace

void KeyTally::Add(const std::string& key) {
  ++count;
  if (examples.size() < kExamplesMax) examples.push_back(key);
}

uint64_t RevertPlan::change_count() const {
  uint64_t count = 0;
  for (const KeyTally& keys : changes.each) count += keys.count;
  return count;
}

absl::StatusOr<RevertPlan> MakeRevertPlan(const RevertScope& scope, SnapshotKeys& snapshot,
                                          RevertNode& node, ChangeQueue& queue,
                                          MirrorWarnings& warnings, Progress& progress) {
  Planner planner(&scope, &node, &queue, &warnings, &progress);
  SLIP_RETURN_IF_ERROR(scope.covers_sessions ? planner.CompareSessions(snapshot)
                                             : planner.CompareKeys(snapshot));
  RevertPlan plan = planner.plan();
  plan.expired_count = snapshot.expired_count();
  return plan;
}

}  // namespace slipstream::cli
