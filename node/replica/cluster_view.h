// ClusterView: all that a replica knows of its cluster at one moment, as a value. The protocol path
// makes one whenever something has changed; every other thread reads the latest.
#ifndef SLIPSTREAM_NODE_REPLICA_CLUSTER_VIEW_H_
#define SLIPSTREAM_NODE_REPLICA_CLUSTER_VIEW_H_

#include <array>
#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/version.h"
#include "gossip/marks/debt.h"
#include "gossip/marks/debt_kind.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "gossip/marks/window.h"
#include "gossip/members/leadership.h"
#include "gossip/node_summary.h"
#include "node/replica/epoch_view.h"
#include "node/replica/replica_types.h"
#include "node/store/scope.h"

namespace slipstream::node {

// Who counts for a consistency level.
struct Voters {
  size_t member_count = 1;  // The number of voters, ready or not.
  bool has_self = true;
  std::map<std::string, base::ActorId> peers;  // By endpoint.
  Scope scope = {};                            // The epoch for which this list is valid.
};

// Whom a node with a debt asks before it reads a key.
struct ReadSources {
  struct Peer {
    std::string endpoint;
    base::ActorId actor;
    gossip::Token marks;
  };

  std::vector<Peer> peers = {};
  // Each of these must answer, or a peer whose marks cover what is owed to it.
  std::vector<gossip::MemberWrites> owed = {};
  Scope scope = {};  // With a floor if the node is stale.
  // The node is filling or stale and the peers are intact, so a key that they lack is absent.
  bool can_vouch = false;
  bool are_expected = false;  // Such a peer is in sight, but cannot be asked yet.
  bool is_founding = false;   // The node is blank, and its cluster may be founded in a moment.
};

struct ClusterView {
  // As PeerMarks::Check; OK for ONE.
  const absl::Status& Check(gossip::Level level) const {
    return levels[static_cast<size_t>(level)];
  }

  std::vector<MemberState> members;  // In the order of the peers.
  std::vector<Newcomer> newcomers;   // As Newcomers::List.
  absl::Duration gossip_cycle;       // As Gossip::cycle.
  absl::Duration gossip_delay;       // The gossip cycle minus the gossip interval.
  absl::Duration round_trip_max;     // To the farthest member that is reachable.
  std::string awaited;               // As Arrival::awaited.

  Voters voters;
  std::array<absl::Status, 4> levels;
  // This node or a peer has just appeared, so a level that Check refuses may soon be available.
  bool is_forming = true;

  // The members are getting ready in a new epoch, so a refused level should soon be available.
  bool is_changing = false;
  absl::Status removal;  // Why this node refuses all clients.
  EpochView epoch;
  gossip::SerialRoute serial_route = {};
  gossip::Lead lead = {};             // Without a term unless this node can serve serial calls now.
  std::set<gossip::NodeId> writers;   // In an epoch: from whom this node takes pushes.
  std::set<gossip::NodeId> disputed;  // As in FloorVerdict.
  // This node's heartbeat, without the fields that HeartbeatExchange::Own reads from the store.
  gossip::Heartbeat heartbeat = {.progress = gossip::EpochProgress()};
  std::vector<gossip::NodeId> repairs_with;
  gossip::Duties relieved = {};  // As gossip::FindRelief.
  ReadSources read_sources = {};
  gossip::DebtKind debt = gossip::DebtKind::kNone;
  bool is_blank = false;          // It has never had the keys of its cluster.
  bool may_have_orphans = false;  // It holds writes beyond its marks whose writer is away.
};

// Thread-safe.
class LatestView {
 public:
  // Shared, so that a reader keeps its view while the next one is set.
  std::shared_ptr<const ClusterView> Get() const ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    return view_;
  }

  void Set(ClusterView view) ABSL_LOCKS_EXCLUDED(mutex_) {
    auto next = std::make_shared<const ClusterView>(std::move(view));
    absl::MutexLock lock(&mutex_);
    view_.swap(next);
  }

 private:
  mutable absl::Mutex mutex_;
  std::shared_ptr<const ClusterView> view_ ABSL_GUARDED_BY(mutex_) =
      std::make_shared<const ClusterView>();
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_CLUSTER_VIEW_H_
