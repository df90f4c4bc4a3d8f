#include "cli/revert/plan.h"

#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "base/status_macros.h"
#include "cli/lock/holder_name.h"
#include "cli/transfer/item_json.h"
#include "node/mirror/anchor.h"

namespace slipstream::cli {
namespace {

using Item = v1::ScanResponse::Item;

// Is handed the keys of the node in byte order, and fetches those of the snapshot.
class Planner {
 public:
  Planner(const RevertScope* scope, SnapshotKeys* snapshot, ChangeQueue* queue,
          MirrorWarnings* warnings)
      : scope_(*scope), snapshot_(*snapshot), queue_(*queue), warnings_(*warnings) {}

  absl::Status Add(const Item& live) {
    SLIP_RETURN_IF_ERROR(PutBackUntil(&live.key()));
    std::optional<Item> saved;
    if (saved_.has_value() && saved_->key() == live.key()) saved.swap(saved_);
    // An older generation would let a clone of an edge pass.
    if (node::IsKeptByMirrors(live.key(), live.value())) return absl::OkStatus();
    if (IsLock(live)) {
      plan_.held_locks.Add(live.key());
      return absl::OkStatus();
    }
    if (saved.has_value() && LeavesOut(*saved)) saved.reset();
    if (saved.has_value() && (scope_.is_missing_only || IsSame(*saved, live))) {
      ++plan_.equal_count;
      return absl::OkStatus();
    }
    if (scope_.is_missing_only) return absl::OkStatus();
    Change change = saved.has_value() ? PutOf(ChangeKind::kOverwrite, *std::move(saved))
                                      : Change{.kind = ChangeKind::kDelete, .key = live.key()};
    change.compared = VersionOf(live.version());
    return Push(change);
  }

  // Follows the last key of the node.
  absl::StatusOr<RevertPlan> Finish() {
    SLIP_RETURN_IF_ERROR(PutBackUntil(nullptr));
    plan_.expired_count = snapshot_.expired_count();
    return plan_;
  }

 private:
  // Versions do not count: those of a key that was reverted are new.
  static bool IsSame(const Item& a, const Item& b) {
    return a.value() == b.value() && IsSameExpiry(a.expires_at_ms(), b.expires_at_ms());
  }

  bool IsLock(const Item& item) const {
    return !scope_.includes_locks && item.expires_at_ms() != 0 && IsHolderName(item.value());
  }

  // Returns whether a key of the snapshot counts as absent, and notes a lock.
  bool LeavesOut(const Item& saved) {
    if (node::IsKeptByMirrors(saved.key(), saved.value())) return true;
    if (!IsLock(saved)) return false;
    plan_.saved_locks.Add(saved.key());
    return true;
  }

  static Change PutOf(ChangeKind kind, Item saved) {
    return {.kind = kind,
            .key = std::move(*saved.mutable_key()),
            .value = std::move(*saved.mutable_value()),
            .expires_at_ms = saved.expires_at_ms()};
  }

  // Takes the keys of the snapshot below `end`, as the node lacks them; null: all.
  absl::Status PutBackUntil(const std::string* end) {
    while (true) {
      if (!saved_.has_value()) {
        SLIP_ASSIGN_OR_RETURN(saved_, snapshot_.Next());
      }
      if (!saved_.has_value() || (end != nullptr && saved_->key() >= *end)) return absl::OkStatus();
      Item saved = *std::exchange(saved_, std::nullopt);
      if (LeavesOut(saved)) continue;
      SLIP_RETURN_IF_ERROR(Push(PutOf(ChangeKind::kPutBack, std::move(saved))));
    }
  }

  absl::Status Push(const Change& change) {
    plan_.changes[change.kind].Add(change.key);
    warnings_.NoteKey(change.key);
    return queue_.Push(change);
  }

  const RevertScope& scope_;
  SnapshotKeys& snapshot_;
  ChangeQueue& queue_;
  MirrorWarnings& warnings_;
  std::optional<Item> saved_;  // Fetched, and not compared yet.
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
                                          Client& node, ChangeQueue& queue,
                                          MirrorWarnings& warnings, Progress& progress) {
  Planner planner(&scope, &snapshot, &queue, &warnings);
  v1::ListRequest request;
  *request.mutable_range() = scope.range;
  request.set_detail(scope.is_missing_only ? v1::LIST_DETAIL_KEYS : v1::LIST_DETAIL_VALUES);
  Amount amount;
  SLIP_RETURN_IF_ERROR(node.List(request, [&](const Client::Items& items) -> absl::Status {
    for (const Item& item : items) SLIP_RETURN_IF_ERROR(planner.Add(item));
    amount.key_count += static_cast<uint64_t>(items.size());
    progress.Show(amount);
    return absl::OkStatus();
  }));
  return planner.Finish();
}

}  // namespace slipstream::cli
