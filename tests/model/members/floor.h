// From closed timestamps to the stable mark, and from stable marks to the floor. The grace is 0, so
// no property rests on time.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_FLOOR_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_FLOOR_H_

#include "tests/model/members/cluster.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

// Raises the stable mark to one that a repair has given, as far as the node's last HLC.
void TakeStableMark(Cluster& cluster, Host host, Hlc stable_mark);
// Raises the stable mark of a ready node to the least closed timestamp of all members.
void ComputeStableMark(Cluster& cluster, Host host);

// Raises the floor of a ready node to the least stable mark that it has heard, if all members have
// told it that they are ready.
void ComputeFloor(Cluster& cluster, Host host);
// Takes the peer's floor and horizon, if they are known to be this cluster's.
void AdoptFloor(Cluster& cluster, Link link);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_FLOOR_H_
