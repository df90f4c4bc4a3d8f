// Which floors a node believes, as in gossip/members/floor_check.cc and Seating::HearFloors.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_FLOOR_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_FLOOR_H_

#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

// Raises the floor of `node`, and collects the tombstones up to it.
void CollectUpTo(Node& node, int floor);

void HearFloor(Cluster& cluster, Host host, Host peer);

// Rids a newcomer of a floor that no ready member has, under which nobody could repair it.
void ReviewForeignFloor(Cluster& cluster, Host host);

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_FLOOR_H_
