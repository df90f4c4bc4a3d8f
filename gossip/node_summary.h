// NodeSummary: what nodes tell each other of themselves at every exchange.
#ifndef SLIPSTREAM_GOSSIP_NODE_SUMMARY_H_
#define SLIPSTREAM_GOSSIP_NODE_SUMMARY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/version.h"

namespace slipstream::gossip {

// Identifies a data directory. The id is chosen at random with the directory, and survives
// restarts.
using NodeId = uint64_t;

// The names by which a machine is known again after it has lost its data directory.
struct MachineNames {
  std::string certificate = {};  // Empty if the node has none.
  std::string node = {};         // Empty unless --node-name gives it.
  friend bool operator==(const MachineNames&, const MachineNames&) = default;
};

// Whether a new directory with `names` may be the machine that had `known`.
inline bool MayBeSameMachine(const MachineNames& names, const MachineNames& known) {
  return (known.certificate.empty() || known.certificate == names.certificate) &&
         (known.node.empty() || known.node == names.node);
}

// A node at one moment.
struct NodeSummary {
  // The number of keys that a get would find.
  uint64_t found_count() const { return key_count - expired_count; }

  NodeId node_id = 0;
  base::ActorId actor = base::ActorId{0};
  std::string name;
  base::Digest root;
  bool settling = false;   // The tree has too much to hash: `root` is an older one, or no node's.
  uint64_t key_count = 0;  // Live keys: those under `root`.
  uint64_t expired_count = 0;  // How many of the live keys have expired.
  base::Hlc hlc = 0;           // The greatest HLC that the node has issued or seen.
  uint64_t run = 0;            // A random id of the process.
  std::string cluster_name;    // Empty: its cluster has no name.
  uint64_t cluster_id = 0;     // 0 if the node has no epoch.
  uint64_t clock_ms = 0;       // The node's wall clock when it answered; 0 if not sent.
  bool trusts_clock = false;   // As ClockStanding::Trust::kTrusted.
  // The nodes that it audits, or is about to audit again.
  std::vector<NodeId> repairs_with;
  MachineNames machine = {};
  uint32_t redis_rules_crc = 0;  // Only reported, so that rules which differ are noticed; 0: none.
  uint32_t stored_form = 0;      // Nodes with the same push records as they store them; 0: none.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_NODE_SUMMARY_H_
