// How a token names an orphan: a write that a node holds beyond its marks, and whose writer is
// away.
//
// No node covers an orphan until every member is back, so a token that named it as usual would be
// refused everywhere. The token therefore says "as far as this node holds them". The rule:
// docs/internals/replication.md, "Rounds".
#ifndef SLIPSTREAM_NODE_SERVICE_HELD_ORPHANS_H_
#define SLIPSTREAM_NODE_SERVICE_HELD_ORPHANS_H_

#include "gossip/marks/token.h"
#include "node/replica/replica.h"

namespace slipstream::node {

// Both functions are thread-safe.

// Returns `token` with this node named as the holder of its orphans, but for those that `given`,
// the client's own token, names as usual.
gossip::Token NameHolder(Replica& replica, gossip::Token token, const gossip::Token& given);

struct ResolvedToken {
  gossip::Token writes;   // All that the token names.
  gossip::Token awaited;  // What of that the node's marks must cover.
};

// Takes the holders out of `token`, where this node is the holder or covers the write.
ResolvedToken ResolveHolders(Replica& replica, const gossip::Token& token);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_HELD_ORPHANS_H_
