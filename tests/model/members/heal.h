// Times without faults, in which all hosts that are not away work together.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_HEAL_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_HEAL_H_

#include <vector>

#include "tests/model/members/cluster.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

// Returns all links between hosts that are not away, beginning with those of `first`.
std::vector<Link> PresentLinks(const Cluster& cluster, Host first = 0);

// Makes a repair over each of these links.
void RepairAll(Cluster& cluster, Host first = 0);
// Lets each host hear all others, and end its waits.
void HearAll(Cluster& cluster);

// Ends a run: brings all members back, lets them work until they are at rest, and checks that
// state. Removed hosts are switched off as early as that is allowed.
void Heal(Cluster& cluster);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_HEAL_H_
