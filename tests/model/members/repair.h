// Repairs, and the state transfer that they make up. A node that is not stale makes a catch-up; a
// stale one makes a full repair, or pools its entries if all voters are stale. An audit compares
// entries and gives no marks.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_REPAIR_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_REPAIR_H_

#include "tests/model/members/cluster.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

// Begins the repair that the host is due, unless it has one under way or the peer cannot serve it.
void BeginRepair(Cluster& cluster, Link link);
// Takes one Repair::Step, if a repair is under way. Any event may come between two steps.
void StepRepair(Cluster& cluster, Host host);
// Takes all steps that are left.
void FinishRepair(Cluster& cluster, Host host);
// Begins and finishes a repair, unless one is under way.
void RepairAtOnce(Cluster& cluster, Link link);

// Ends the pooling and the state transfer if the repairs made suffice, and computes the stable
// mark.
void Review(Cluster& cluster, Host host);

// Compares all keys, and puts a message on its way for each that the peer has newer.
void Audit(Cluster& cluster, Link link);
// Hands a push or the record of an audit to its node.
void Deliver(Cluster& cluster, const Message& message);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_REPAIR_H_
