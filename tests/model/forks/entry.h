// What a node does with an epoch that it hears of, as in gossip/members/entry.cc and
// Seating::Enter.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_ENTRY_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_ENTRY_H_

#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

// Lets `host` judge the epoch of `peer`, and act on that.
void HearEpoch(Cluster& cluster, Host host, Host peer);

void Enter(Cluster& cluster, Host host, EpochIndex epoch);

// Gives `host` a new directory, which waits for its cluster. The epoch `heard` is the reason.
void StartOver(Cluster& cluster, Host host, EpochIndex heard);

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_ENTRY_H_
