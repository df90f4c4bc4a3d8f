// A run by chance: a few events before the founding, 200 after it, and the heal. The model draws
// no random number anywhere else.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_RANDOM_RUN_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_RANDOM_RUN_H_

#include <cstdint>

#include "tests/model/members/cluster.h"

namespace slipstream::model::members {

// Runs a cluster that has not been started, up to its first violation. A seed gives the same run
// on every machine.
void RunByChance(Cluster& cluster, uint64_t seed);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_RANDOM_RUN_H_
