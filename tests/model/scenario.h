// Scenario: the bounds of one search, and what it looks for.
#ifndef SLIPSTREAM_TESTS_MODEL_SCENARIO_H_
#define SLIPSTREAM_TESTS_MODEL_SCENARIO_H_

#include <string>
#include <vector>

#include "tests/model/event.h"
#include "tests/model/property.h"
#include "tests/model/state.h"

namespace slipstream::model {

// It begins with three empty nodes that vote.
struct Scenario {
  std::string name;
  Budget budget;
  Flaw flaw = Flaw::kNone;
  std::vector<Property> properties = {Property::kMarks, Property::kCatchUp, Property::kToken,
                                      Property::kAudit, Property::kQuorum,  Property::kHeal};
};

// These must show no violation. The small ones are searched to their end in seconds.
std::vector<Scenario> SmallScenarios();
std::vector<Scenario> LargeScenarios();

// These must show one: with a rule broken, or where the protocol's promises end.
std::vector<Scenario> BrokenRules();
std::vector<Scenario> Limits();

}  // namespace slipstream::model

#endif  // SLIPSTREAM_TESTS_MODEL_SCENARIO_H_
