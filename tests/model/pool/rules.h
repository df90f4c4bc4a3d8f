// The steps of the model: the rules of gossip/members/pool.h and node/replica/repairer.cc, and ways
// to break them.
#ifndef SLIPSTREAM_TESTS_MODEL_POOL_RULES_H_
#define SLIPSTREAM_TESTS_MODEL_POOL_RULES_H_

#include <vector>

#include "tests/model/pool/state.h"

namespace slipstream::model::pool {

enum class Flaw {
  kNone,
  kPoolingIgnoresActors,
  kPoolingSetsNoFlag,
  kDiscardsDespiteFlag,
  kFlagNotInherited,
  kFlagNotOnDisk,
  kFlagEndsWithoutFetch,
  kFlagEndsWithoutNonVoter,
  kFlagEndsByFlaggedMember,
  kFlagEndsByStaleMember,
  kFlagEndsByEarlierFetch,  // The source has ended its own flag only after the fetch.
  kFlagEndsDespiteLoss,     // A member that has lost data counts for a pass that began before.
  kFlagEndsBeforeSync,
  kSnapshotKeepsFloor,
};

// At first all nodes are stale, and one has the key. Any number of faults follow, but none takes
// the last synced copy.
struct Scenario {
  int holder = kNonVoter;
  Flaw flaw = Flaw::kNone;
};

struct Step {
  const char* verb = "";
  int node = 0;
  NodeSet peers = 0;
  State next = {};
};

State FirstState(const Scenario& scenario);

// Returns all that can happen in `state`.
std::vector<Step> StepsFrom(const State& state, const Scenario& scenario);

}  // namespace slipstream::model::pool

#endif  // SLIPSTREAM_TESTS_MODEL_POOL_RULES_H_
