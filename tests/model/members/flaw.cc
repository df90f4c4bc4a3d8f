#include "tests/model/members/flaw.h"

#include <utility>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace slipstream::model::members {

absl::string_view InWords(Violation violation) {
  switch (violation) {
    case Violation::kTwoEpochsOfOneNumber:
      return "two epochs have one number";
    case Violation::kQuorumReadMissesWrite:
      return "a QUORUM read misses a write";
    case Violation::kStateTransferMissesWrite:
      return "a state transfer misses a write";
    case Violation::kFalseStableMark:
      return "a stable mark is false";
    case Violation::kWriteLost:
      return "a write is lost";
    case Violation::kDeletedKeyBack:
      return "a deleted key is back";
    case Violation::kAuditFindsFault:
      return "an audit finds a fault";
    case Violation::kWatcherMissesDelete:
      return "a watcher misses a delete";
    case Violation::kNoRest:
      return "the cluster does not come to rest";
  }
  std::unreachable();
}

absl::Span<const BrokenRule> BrokenRules() {
  using enum Flaw;
  using enum Violation;
  static constexpr BrokenRule kRules[] = {
      {kEpochWithoutPrepare, "epoch_without_prepare", kTwoEpochsOfOneNumber},
      {kRecoveringInMajority, "recovering_in_majority", kTwoEpochsOfOneNumber},
      {kDoubtEndsInSameEpoch, "doubt_ends_in_same_epoch", kQuorumReadMissesWrite, 6066},
      {kVoteBeforeTransfer, "vote_before_transfer", kQuorumReadMissesWrite, 9325},
      {kTransferFromOne, "transfer_from_one", kStateTransferMissesWrite},
      {kTransferFromOlderEpoch, "transfer_from_older_epoch", kStateTransferMissesWrite, 2702},
      {kFoundersStartReady, "founders_start_ready", kStateTransferMissesWrite},
      {kFounderWithDoubtCounts, "founder_with_doubt_counts", kStateTransferMissesWrite},
      {kLevelMixesEpochs, "level_mixes_epochs", kQuorumReadMissesWrite},
      {kPushOfOtherEpoch, "push_of_other_epoch", kFalseStableMark},
      {kFloorByTimer, "floor_by_timer", kFalseStableMark},
      {kSilentMemberIgnored, "silent_member_ignored", kFalseStableMark},
      {kClosedNotAsked, "closed_not_asked", kFalseStableMark},
      {kClosedAfterCatchUp, "closed_after_catch_up", kFalseStableMark},
      {kClosedBeforeTransfer, "closed_before_transfer", kFalseStableMark},
      {kClosedOfOlderEpoch, "closed_of_older_epoch", kFalseStableMark},
      {kClockBelowFloor, "clock_below_floor", kNoRest},
      {kFloorGivesStableMark, "floor_gives_stable_mark", kFalseStableMark},
      {kStableMarkSurvivesDamage, "stable_mark_survives_damage", kFalseStableMark},
      {kSnapshotOfStaleNode, "snapshot_of_stale_node", kFalseStableMark, 9317},
      {kLateCopyTaken, "late_copy_taken", kDeletedKeyBack},
      {kTombstoneLeavesEarly, "tombstone_leaves_early", kDeletedKeyBack, 3635},
      {kOlderTombstoneSuffices, "older_tombstone_suffices", kDeletedKeyBack},
      {kWatchTokenUnchecked, "watch_token_unchecked", kWatcherMissesDelete},
      {kWaitOfUnreadyWriter, "wait_of_unready_writer", kQuorumReadMissesWrite},
      {kWaitOutlivesRemoval, "wait_outlives_removal", kQuorumReadMissesWrite},
      {kPageTellsNoFloor, "page_tells_no_floor", kFalseStableMark},
      {kFetchTellsNoFloor, "fetch_tells_no_floor", kFalseStableMark},
      {kCatchUpGoesOnWhenStale, "catch_up_goes_on_when_stale", kFalseStableMark},
      {kFullRepairIgnoresPeer, "full_repair_ignores_peer", kFalseStableMark},
      {kFillOutlivesFloor, "fill_outlives_floor", kDeletedKeyBack},
      {kFullRepairDiscardsNothing, "full_repair_discards_nothing", kFalseStableMark},
      {kAuditWhileStale, "audit_while_stale", kAuditFindsFault, 2353},
      {kNoPooling, "no_pooling", kNoRest},
      {kFloorOfRecoveringIgnored, "floor_of_recovering_ignored", kNoRest},
  };
  return kRules;
}

}  // namespace slipstream::model::members
