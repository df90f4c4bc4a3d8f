// EpochView: what a node knows of its epoch and of the floor, for operators. It is a part of
// ClusterView.

#ifndef SLIPSTREAM_NODE_REPLICA_EPOCH_VIEW_H_
#define SLIPSTREAM_NODE_REPLICA_EPOCH_VIEW_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/contact.h"

namespace slipstream::node {

// As MemberPhase in admin.proto.
enum class MemberPhase { kUnknown, kReady, kTransferring, kRecovering, kStale };

struct FloorHolder {
  std::string name;
  absl::optional<absl::Duration> away;  // None: it is reachable, but not ready.
};

struct EpochView {
  uint64_t number = 0;
  uint64_t cluster_id = 0;
  size_t voter_count = 0;
  size_t ready_voter_count = 0;
  std::string leader;  // The leader's name; empty if there is none, or it has no majority.

  // The next four fields describe this node.
  std::string name;
  gossip::MemberRole role = gossip::MemberRole::kVoter;
  MemberPhase phase = MemberPhase::kUnknown;
  bool leads = false;

  std::vector<std::string> problems;  // Each a sentence with what to do.
  std::vector<std::string> remarks;   // Likewise, but nothing is broken yet.
  std::vector<FloorHolder> holders;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_EPOCH_VIEW_H_
