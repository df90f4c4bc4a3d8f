// SureTerm: makes this node's term sure if it leads, and keeps the last sure term in the file
// `members` and in the heartbeat. What that means: gossip/members/succession.h.
#ifndef SLIPSTREAM_NODE_REPLICA_SURE_TERM_H_
#define SLIPSTREAM_NODE_REPLICA_SURE_TERM_H_

#include <cstdint>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/marks/token.h"
#include "gossip/members/epoch.h"
#include "node/replica/protocol_state.h"

namespace slipstream::node {

// Not thread-safe; owned by ReplicaProtocol.
class SureTerm {
 public:
  // `state` must outlive this object.
  explicit SureTerm(ProtocolState* state);

  void OnNewEpoch();
  // Takes over what the members know, and asks for the catch-ups and the floor that a leader needs.
  void Review(absl::Time now);

 private:
  void ReviewOwnTerm(absl::Time now);
  // Returns whether this node lacks no write of an earlier leader; else it goes after them.
  bool Inherit();
  void Save(uint64_t term, absl::Time now);

  ProtocolState& state_;
  gossip::Leader saved_;
  // What this node held when it was found sure in this epoch. A majority has yet to get it.
  absl::optional<gossip::Token> inherited_;
  absl::Time retry_at_ = absl::InfinitePast();  // Set after a save has failed.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_SURE_TERM_H_
