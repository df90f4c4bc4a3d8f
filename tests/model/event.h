// Event: one step of the cluster, when it can happen, and how to say it. What it does: protocol.h.
#ifndef SLIPSTREAM_TESTS_MODEL_EVENT_H_
#define SLIPSTREAM_TESTS_MODEL_EVENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "tests/model/state.h"

namespace slipstream::model {

// The one thing in which a search departs from docs/replication.md.
enum class Flaw {
  kNone,
  // A rule is broken.
  kMarkBeforeRecords,
  kMarksNotedAfterVisit,
  kTombstonesExpire,
  kTreeGivesMarks,
  kMarksOutliveDisk,
  kOwnMarkOvertakes,
  kStretchOverGap,
  kBaseIgnored,
  kPassSkipsTombstones,
  kPassOutlivesPeer,
  kVoteWithoutRound,
  kRoundOfOnePass,
  kOrphansWithoutRound,
  kOrphansNeverCovered,
  kOldCopyVotes,
  // All rules are kept, and an assumption is dropped. README.md lists them.
  kLatePush,
  kTokenOfLostWrite,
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
  kPass,
  kBeginPass,
  kList,
  kFetch,
  kAbandonPass,
  kRepair,
  kExpire,
  kBeginRound,
  kHear,
  kSave,
  kRestart,
  kCrash,
  kWipe,
  kCopy,
  kPutCopyBack,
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
