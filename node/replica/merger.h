// Merger: brings the old keys of a directory from elsewhere into a cluster that has a floor.
//
// The cluster takes no record at or below its floor, and a full repair would discard them. So where
// a peer has no such key or an older one, the node writes its own anew.

#ifndef SLIPSTREAM_NODE_REPLICA_MERGER_H_
#define SLIPSTREAM_NODE_REPLICA_MERGER_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "gossip/node_summary.h"
#include "node/messages/peer_messages.h"
#include "node/replica/calls.h"
#include "node/replica/protocol_state.h"
#include "node/store/scope.h"

namespace slipstream::node {

// Not thread-safe; owned by the Repairer, which destroys it when its member has gone.
class Merger {
 public:
  // `state` must outlive the merger. The member must have this node's floor, and not be stale.
  Merger(ProtocolState* state, gossip::NodeId node_id)
      : state_(*state),
        node_id_(node_id),
        scope_(state->FillScope()),
        conversation_(&state->calls) {}

  // Takes up the next keys if it is not busy. Returns the outcome when it is over.
  absl::optional<absl::Status> Advance();

  gossip::NodeId node_id() const { return node_id_; }

 private:
  void Merge(const std::vector<base::KeyId>& key_ids);

  ProtocolState& state_;
  const gossip::NodeId node_id_;
  const Scope scope_;
  Conversation conversation_;
  absl::optional<base::KeyId> next_ = base::KeyId{};
  absl::Status error_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_MERGER_H_
