// A run: five nodes that are alone, some events, and a time without faults.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_RUN_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_RUN_H_

#include <vector>

#include "tests/model/forks/event.h"
#include "tests/model/forks/scenario.h"
#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

// Returns the cluster at the first violation, or else at the end.
Cluster Play(const Scenario& scenario, const std::vector<Event>& events);

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_RUN_H_
