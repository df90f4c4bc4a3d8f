// The next epoch, as in gossip/members/change.cc and steward.cc. In each function `host` proposes
// it, and nothing happens unless the voters in its scope can choose it.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_CHANGE_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_CHANGE_H_

#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

// Gives a node that runs alone its first epoch.
void Found(Cluster& cluster, Host host);

// Makes an epoch with the same seats.
void Elect(Cluster& cluster, Host host);
// Gives each recovering node the seat of its host.
void Admit(Cluster& cluster, Host host);
// Ends the joining of all that are ready.
void Promote(Cluster& cluster, Host host);
void Add(Cluster& cluster, Host host, Host candidate, Role role);
void Remove(Cluster& cluster, Host host, Host member);

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_CHANGE_H_
