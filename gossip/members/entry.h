// What a node does with an epoch that it hears of. This is where old copies, clones and forks of a
// data directory are kept from the cluster. The rules and their reasons:
// docs/internals/accidents.md.
#ifndef SLIPSTREAM_GOSSIP_MEMBERS_ENTRY_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_ENTRY_H_

#include "gossip/members/epoch.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// Where a data directory has been.
enum class Past {
  kNew,          // It is empty, or has waited for its cluster since it was made.
  kAlone,        // It has taken writes as a node by itself, and has never had a peer.
  kAmongOthers,  // It may be an old disk of some cluster.
};

// The node that hears of the epoch.
struct Hearer {
  NodeId node_id = 0;
  MachineNames machine = {};
  Past past = Past::kAmongOthers;
  bool is_merging = false;
  bool is_stranded = false;    // As in PhaseFacts.
  bool reaches_voter = false;  // Of its present epoch.
  const Epoch& present;
  const Epoch& accepted;  // As in its Promise.
};

enum class Delivery {
  kFetched,  // The node has asked for the epoch.
  kOffered,  // A member has sent it to the address of a seat.
  kMade,     // The node has had it chosen, or has forced it.
};

enum class Entry {
  kNone,       // The node stays where it is.
  kFollow,     // It goes on in its cluster.
  kFound,      // It is among the founders.
  kMerge,      // It comes from outside, and its keys join those of the cluster.
  kAsOldDisk,  // It comes from outside, and keeps below the floor only what the cluster has.
  kStartOver,  // It sets its data aside, and comes back as a new node.
};

Entry JudgeEntry(const Epoch& heard, Delivery delivery, const Hearer& hearer);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_ENTRY_H_
