// The checks, which see all nodes at once, and the ghost state that they need. Each tells what it
// finds to Cluster::Report().
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_PROPERTY_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_PROPERTY_H_

#include "tests/model/members/cluster.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

// Checks what holds after every event:
// * Every majority of the voters of one epoch has each acknowledged write.
// * A ready node has the writes that earlier epochs have acknowledged.
// * A ready member has all writes up to its stable mark, but for strays.
// * A settled member keeps what it has had, but for strays.
// To have a write is to have it or a newer one, or to have collected one of these.
void CheckAlways(Cluster& cluster);

// Returns whether all members are ready and equal, and keep nothing but the records of live keys.
bool IsAtRest(const Cluster& cluster);
// Checks that the cluster is at rest, and that each member has what any has had.
void CheckHealed(Cluster& cluster);

// Checks that an audit brings no record that the node covers and lacks, unless strays explain it.
void CheckAudited(Cluster& cluster, const Message& message);
// Checks that the watcher, which has just resumed at `host`, shows no key that was collected there.
void CheckWatcher(Cluster& cluster, Host host);

// Records a chosen epoch, and checks that no other has its number.
void NoteChosen(Cluster& cluster, const Epoch& epoch);
// Marks as strays the entries of `host` that no other settled member has had.
void NoteStrays(Cluster& cluster, Host host);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_PROPERTY_H_
