// Confirmer: the conversation in which the voters confirm to the leader that it still leads,
// grant it a window, and tell their versions of the keys that it is about to read. It makes calls
// only while serial calls wait. What they mean: gossip/marks/window.h.
#ifndef SLIPSTREAM_NODE_REPLICA_CONFIRMER_H_
#define SLIPSTREAM_NODE_REPLICA_CONFIRMER_H_

#include <map>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/window.h"
#include "gossip/node_summary.h"
#include "node/messages/peer_messages.h"
#include "node/replica/calls.h"
#include "node/replica/cluster_view.h"
#include "node/replica/protocol_state.h"
#include "node/store/scope.h"
#include "storage/engine.h"

namespace slipstream::node {

// Not thread-safe but for the methods that say so; owned by ReplicaProtocol.
class Confirmer {
 public:
  // `state` must outlive this object.
  explicit Confirmer(ProtocolState* state) : state_(*state) {}

  void OnNewEpoch();
  // Begins this node's term once it is ready in it, and ends it with an epoch that names another.
  void Review();
  // Asks the voters for what the window lacks.
  void Advance(const Moment& at);

  // Thread-safe. The end is on disk when this returns. ABORTED (SCOPE_CHANGED) unless this node is
  // a ready voter in `scope`; UNAVAILABLE (CLOCK_WRONG); others as MembersKeeper::Change.
  absl::StatusOr<ConfirmResponse> Answer(const ConfirmRequest& request, const Scope& scope,
                                         absl::Time wall);

  // Thread-safe. Runs `write`, which signs within a window that ends at `end`. OUT_OF_RANGE if the
  // term of that window is over. So a catch-up in a later term finds all that was signed in this
  // one.
  absl::StatusOr<storage::WriteResult> Sign(
      base::Hlc end, absl::FunctionRef<absl::StatusOr<storage::WriteResult>()> write)
      ABSL_LOCKS_EXCLUDED(signing_mutex_);

 private:
  struct Link {
    explicit Link(Calls* calls) : conversation(calls) {}
    Conversation conversation;
    absl::Time not_before = absl::InfinitePast();
  };

  absl::Status CheckMayGrant(const ClusterView& view, const Scope& scope, base::Hlc end,
                             absl::Time wall) const;
  void ConfirmHere(const Moment& at);
  void SaveAndGrant(const gossip::Confirmation& due, absl::Time wall);
  void Grant(const gossip::Confirmation& due);
  void Ask(const gossip::Heartbeat& voter, const gossip::Confirmation& due, absl::Time now);

  ProtocolState& state_;
  std::map<gossip::NodeId, Link> links_;          // Of this epoch.
  absl::Time not_before_ = absl::InfinitePast();  // This node confirms.
  absl::optional<Conversation> saving_;           // Of this epoch, as is the next.
  base::Hlc saved_end_ = 0;  // How far this node has granted itself the window on disk.

  absl::Mutex signing_mutex_;  // Shared during a write, which the end of a term waits for.
  base::Hlc closed_end_ ABSL_GUARDED_BY(signing_mutex_) = 0;  // The last window of the last term.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_CONFIRMER_H_
