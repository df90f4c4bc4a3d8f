// How records move: writes, repairs, the state transfer and collection. Each is one step.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_REPAIR_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_REPAIR_H_

#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

enum class Value { kLive, kTombstone };

// Writes at the level `quorum`, if `host` believes that it can.
void Write(Cluster& cluster, Host host, int key, Value value);

// Makes a merge, a full repair or a catch-up from `peer`. Returns whether `host` could.
bool Repair(Cluster& cluster, Host host, Host peer);

// Makes `host` ready in its epoch, if it reaches enough members.
void Transfer(Cluster& cluster, Host host);

// Raises the stable marks of all members to the present. Returns whether all were ready for that.
bool Stabilize(Cluster& cluster, Host host);

// Stabilizes, and raises the floor of `host`. The other members have yet to hear of that.
void Collect(Cluster& cluster, Host host);

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_REPAIR_H_
