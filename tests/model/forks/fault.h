// The accidents of a data directory. None happens unless a majority of the voters stays intact.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_FAULT_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_FAULT_H_

#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

enum class Return { kAsItWas, kWithoutMarks, kAsClone };

// Replaces the one copy that is kept of the directory of `host`, if the scenario has such copies.
void MakeCopy(Cluster& cluster, Host host);
// Puts that copy back, as nearly in the way of `how` as the scenario allows.
void PutBack(Cluster& cluster, Host host, Return how);
// Leaves a node without flags, which serves by itself until a member calls it.
void Wipe(Cluster& cluster, Host host);

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_FAULT_H_
