// Event: one step of the cluster, when it can happen, and how to say it. What it does: protocol.h.
#ifndef SLIPSTREAM_TESTS_MODEL_EVENT_H_
#define SLIPSTREAM_TESTS_MODEL_EVENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "tests/model/state.h"

namespace slipstream::model {

// The one thing in which a search departs from docs/internals/replication.md.
enum class Flaw {
  kNone,
  // A rule is broken.
  kMarkBeforeRecords,
  kMarksNotedAfterVisit,
  kTombstonesExpire,
  kHandOverGivesMarks,
  kMarksOutliveDisk,
  kOwnMarkOvertakes,
  kStretchOverGap,
  kBaseIgnored,
  kCatchUpSkipsTombstones,
  kCatchUpOutlivesPeer,
  kVoteWithoutRound,
  kRoundOfOneCatchUp,
  kOrphansWithoutRound,
  kOrphansNeverCovered,
  kOldCopyVotes,
  kStaleDigest,
  kClosingSkipsTombstones,
  kClosingSkipsUncoveredTombstones,
  kClosingSkipsChanges,
  kClosingBeforeDescent,
  kSnapshotMarksAfterEntries,
  // All rules are kept, and an assumption is dropped. README.md lists them.
  kLatePush,
  kTokenOfLostWrite,
  kSnapshotOfLostWrite,
  kCopyDuringWrite,
  kCopyUnseen,
  kCopyOutgrowsSighting,
  kWaitOutlivesWriter,
  kMarksWithoutBase,
  kHeadsWithoutBase,
};

enum class Action : uint8_t {
  kWrite,
  kBeginWrite,
  kEndWrite,
  kRead,
  kPush,
  kHoldBack,
  kCatchUp,
  kBeginCatchUp,
  kList,
  kDescend,
  kCompare,
  kFetch,
  kAbandonCatchUp,
  kHandOver,
  kExpire,
  kBeginRound,
  kHear,
  kSave,
  kRestart,
  kCrash,
  kWipe,
  kCopy,
  kPutCopyBack,
  kBeginSnapshot,
  kEndSnapshot,
  kRestore,
};

struct Event {
  Action action = Action::kWrite;
  int node = 0;  // Where it happens. The other fields are 0 unless the action needs them.
  int peer = 0;
  int key = 0;
  Hlc write = 0;
  bool is_delete = false;
};

std::vector<Event> PossibleEvents(const State& state, Flaw flaw);

std::string InWords(const Event& event);
// "A", "x" and "w1".
std::string NodeName(int node);
std::string KeyName(int key);
std::string WriteName(Hlc write);

}  // namespace slipstream::model

#endif  // SLIPSTREAM_TESTS_MODEL_EVENT_H_
