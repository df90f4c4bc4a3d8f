// The life of a record: it is written, pushed, acknowledged, collected and compacted away.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_RECORD_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_RECORD_H_

#include <cstddef>

#include "tests/model/members/cluster.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

// Gives `write` its version, stores it, and sends its pushes. A ready node begins a wait for
// QUORUM.
WriteId Sign(Cluster& cluster, Host host, Write write);

// Appends to the log, whatever the entry was.
void Store(Cluster& cluster, Host host, const Record& record);
// Takes a peer's record if it is newer than the entry, and no late copy.
void Take(Cluster& cluster, Host host, WriteId id);
// The same for a record that may be at or below the floor.
void Fill(Cluster& cluster, Host host, WriteId id);
void ReceivePush(Cluster& cluster, const Message& push);

// Acknowledges the writes that a majority covers, by the standings that the node has heard.
void EndWaits(Cluster& cluster, Host host);

// Evicts the entry of `key` if it is collectable, and the marks that the floor covers.
void Collect(Cluster& cluster, Host host, int key);
// Takes one segment out of the log, and appends its record anew if that is still needed.
void Compact(Cluster& cluster, Host host, size_t segment_index);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_RECORD_H_
