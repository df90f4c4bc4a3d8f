// The steps of the model: the rules by which a serial read writes, and ways to break them.
#ifndef SLIPSTREAM_TESTS_MODEL_SERIAL_RULES_H_
#define SLIPSTREAM_TESTS_MODEL_SERIAL_RULES_H_

#include <vector>

#include "tests/model/serial/state.h"

namespace slipstream::model::serial {

enum class Flaw {
  kNone,
  kAlwaysRewrites,  // A leader rewrites all that it has not signed.
  kNeverRewrites,
  kRewritesUntilSure,  // It does not help that the term before was sure.
  kPollWithoutVersions,
  kReportsWithoutMajority,
  kSureByStableMark,
  kSureByLostDirectory,
  kSureByLastLeader,
  kToldWithoutMajority,  // The members hear of a sure term before they have its state.
};

struct Scenario {
  int term_count = 3;
  int write_count = 2;  // With 0 there is one plain put at quorum instead, and no disk is wiped.
  bool loses_only_sure_leaders = false;
  Flaw flaw = Flaw::kNone;
};

struct Step {
  const char* name = "";
  State next;
};

// Returns all that can happen in `state`.
std::vector<Step> StepsFrom(const State& state, const Scenario& scenario);

}  // namespace slipstream::model::serial

#endif  // SLIPSTREAM_TESTS_MODEL_SERIAL_RULES_H_
