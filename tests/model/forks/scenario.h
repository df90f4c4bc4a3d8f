// What a run is about: its accidents, the rule that it breaks, and what it must not come to. The
// table of rules is in ../README.md.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_SCENARIO_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_SCENARIO_H_

namespace slipstream::model::forks {

// Says which old copies of directories come back. Each kind includes wipes and the kinds before it.
enum class Copies {
  kOfOnlyMembers,  // The node was alone or had the only seat, and nobody adds a member to its copy.
  kWithoutMarks,   // Any other copy lacks the file `marks`, so it knows that it has lost data.
  kUnnoticed,      // A copy may take itself for sound.
  kClones,         // A copy may have collected elsewhere, among copies of all its peers.
};

enum class Tags {
  kAlways,
  kAfterUpgrade,   // The cluster grows without tags, and draws one before the first accident.
  kDuringUpgrade,  // The nodes learn of tags with the first accident.
  kNever,
};

// A rule is named by what the nodes do once it is broken.
enum class Flaw {
  kNone,
  // These break the rules for lone directories.
  kEpochFromLoneNode,
  kLoneFounderFollows,
  kOnlyMemberFollows,
  kNeverMerges,
  kMergesIntoAnothersSeat,
  kMergesAfterJoining,
  kHeirMayMerge,
  kGoesOnMerging,
  kFloorRisesDuringMerge,
  kFloorFromMerger,
  kMergerKeepsFloor,
  kEmptyMergerKeepsFloor,
  // These break the rules of descent.
  kEntersAnyLaterEpoch,
  kAdmissionKeepsTag,
  kAncestorsWithoutNumbers,
  kScopeWithoutTag,
  kFloorFromOtherScope,
  kYieldsToReadyMajority,
  // These break the rules for floors.
  kFloorFromAnyMember,
  kFloorFromReadyMember,
  kFloorFromHalf,
  kRecordsFromDisputedPeer,
  kHeirKeepsFloor,
};

struct Scenario {
  Copies copies = Copies::kOfOnlyMembers;
  Tags tags = Tags::kAlways;
  Flaw flaw = Flaw::kNone;
};

enum class Violation {
  kEntersFork,
  kDiscards,  // An intact node starts over, or discards an acknowledged write.
  kDeletedKeyBack,
  kForeignWriteWins,
  kNotMerged,  // A lone directory starts over although an operator has added it.
  kNoRest,
};

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_SCENARIO_H_
