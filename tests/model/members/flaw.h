// What the model checks, and the rules that it can break to show that each is needed. The table
// of rules is in ../README.md.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_FLAW_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_FLAW_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace slipstream::model::members {

enum class Violation {
  kTwoEpochsOfOneNumber,
  kQuorumReadMissesWrite,
  kStateTransferMissesWrite,
  kFalseStableMark,
  kWriteLost,
  kDeletedKeyBack,
  kAuditFindsFault,
  kWatcherMissesDelete,
  kNoRest,
};

absl::string_view InWords(Violation violation);

// A rule, named by what the nodes do once it is broken.
enum class Flaw {
  kNone,
  // Epochs.
  kEpochWithoutPrepare,
  kRecoveringInMajority,
  kDoubtEndsInSameEpoch,
  kVoteBeforeTransfer,
  kTransferFromOne,
  kTransferFromOlderEpoch,
  kFoundersStartReady,
  kFounderWithDoubtCounts,
  kLevelMixesEpochs,
  kPushOfOtherEpoch,
  // The stable mark and the floor.
  kFloorByTimer,
  kSilentMemberIgnored,
  kClosedNotAsked,
  kClosedAfterCatchUp,
  kClosedBeforeTransfer,
  kClosedOfOlderEpoch,
  kClockBelowFloor,
  kFloorGivesStableMark,
  kStableMarkSurvivesDamage,
  kSnapshotOfStaleNode,
  // Collection.
  kLateCopyTaken,
  kTombstoneLeavesEarly,
  kOlderTombstoneSuffices,
  kWatchTokenUnchecked,
  kWaitOfUnreadyWriter,
  kWaitOutlivesRemoval,
  // Repair.
  kPageTellsNoFloor,
  kFetchTellsNoFloor,
  kCatchUpGoesOnWhenStale,
  kFullRepairIgnoresPeer,
  kFillOutlivesFloor,
  kFullRepairDiscardsNothing,
  kAuditWhileStale,
  // All voters are stale.
  kNoPooling,
  kFloorOfRecoveringIgnored,
};

struct BrokenRule {
  Flaw flaw;
  absl::string_view name;
  Violation violation;  // What the search must find; the flaw may cause others too.
  // Where chance needs over 2,000 runs, the test starts at the seed that members_main has found. A
  // change of the model moves these seeds, and the test then searches on from here.
  uint64_t first_seed = 1;
};

// Returns a row for each flaw but kNone.
absl::Span<const BrokenRule> BrokenRules();

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_FLAW_H_
