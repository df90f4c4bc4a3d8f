// ConditionBoard: all conditions of a running node, and since when it has had them. It adds those
// of the certificate, the mirrors and the Redis port to the replica's. Probes, metrics, the log,
// the page and the status all look here.
#ifndef SLIPSTREAM_NODE_REPORT_CONDITION_BOARD_H_
#define SLIPSTREAM_NODE_REPORT_CONDITION_BOARD_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "gossip/condition.h"
#include "node/rpc/serving.h"
#include "node/threads/maintenance.h"

namespace slipstream::node {

// What a look at the board has found.
struct NodeConditions {
  // Whether probes pass: the node takes its clients, also those of its Redis port.
  bool is_ready() const { return own.Can(gossip::Duty::kTakeClients) && !refuses_redis; }

  gossip::Fitness own;
  bool refuses_redis = false;
  std::vector<gossip::Condition> of_peers = {};
};

// Thread-safe.
class ConditionBoard {
 public:
  // Both must outlive the board.
  ConditionBoard(const Serving* serving, const Maintenance* maintenance)
      : serving_(*serving), maintenance_(*maintenance) {}

  // Never waits for the disk. Condition::since is the time of the first look that found it.
  NodeConditions Look() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  using Key = std::pair<std::string, gossip::Condition::Kind>;  // With the member's name.

  void Date(NodeConditions& conditions, absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);

  const Serving& serving_;
  const Maintenance& maintenance_;
  absl::Mutex mutex_;
  std::map<Key, absl::Time> since_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPORT_CONDITION_BOARD_H_
