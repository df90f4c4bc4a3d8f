// The checker: while a majority of the true voters is intact, no intact node comes to harm. The
// rules tell it what they are about to do, and it notes a violation in the cluster.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_PROPERTY_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_PROPERTY_H_

#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

// Returns whether `epoch` differs from the tip by elections at most.
bool IsPresent(const Cluster& cluster, EpochIndex epoch);
// Returns the nodes that were ready with the present seats, and have lost nothing since.
HostSet Intact(const Cluster& cluster);

void OnChosen(Cluster& cluster, EpochIndex epoch);
void OnEnter(Cluster& cluster, Host host, EpochIndex epoch);
void OnStartOver(Cluster& cluster, Host host, EpochIndex heard);
void OnMerged(Cluster& cluster, Host host);
void OnTake(Cluster& cluster, Host host, int key, const Record& record);
void OnDiscard(Cluster& cluster, Host host, int key);

// After a time without faults every member must be ready, unless it needs the command to start
// over.
void CheckRest(Cluster& cluster);

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_PROPERTY_H_
