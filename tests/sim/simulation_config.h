// SimulationConfig: all that is drawn from a seed before a run begins.
#ifndef SLIPSTREAM_TESTS_SIM_SIMULATION_CONFIG_H_
#define SLIPSTREAM_TESTS_SIM_SIMULATION_CONFIG_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "tests/sim/client.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/network.h"
#include "tests/sim/node_host.h"
#include "tests/sim/serial_clients.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

// A long run has many keys, and lives in which spills, merges and compaction meet several faults.
// Only with churn (churn.h) or a past (past.h) do the members change, and is anything collected.
// Every fourth seed of these has serial clients too. A run of kSerial has little else, and faults
// that last long enough for an election.
// A wide run is a short one with so many nodes that they take turns at gossip.
// A run of kEdges has a hub and its mirrors: edges/edges.h.
// A run of kMachines has wrong clocks and bad disks: machines.h.
// A run of kGroups has a Redis group and its client: groups/groups.h.
// A run of kPlain has clients that name no option, and one accident at a time: plain/plain.h.
enum class Kind {
  kShort,
  kLong,
  kChurn,
  kSerial,
  kWide,
  kPast,
  kEdges,
  kMachines,
  kGroups,
  kPlain
};

// How a node comes to lack a few keys of many, for the cost of its repair to be checked.
enum class Absence { kStopped, kKilledAfterLoad, kWithoutMarks };

struct SimulationConfig {
  std::vector<NodeConfig> nodes;
  size_t client_count = 0;
  size_t watcher_count = 0;
  ClientConfig client;
  bool hangs_last_leader = false;  // After the faults, the leader's disk hangs.
  SerialConfig serial;
  size_t loaded_key_count = 0;  // Put at one node in the beginning, before it knows its peers.
  NetworkOptions network;
  NemesisConfig nemesis;
  absl::Duration fault_duration;  // How long clients and faults go on.
  // Bits to flip at the end on one disk; and whether its node then starts anew, or just reads.
  size_t flip_count = 0;
  bool restarts_damaged = false;
  absl::optional<Absence> absence;  // Last of all.
};

// Draws 3 to 5 nodes, or 7 to 10 for a wide run; with churn five machines, of which three have
// peers.
SimulationConfig DrawConfig(uint64_t seed, Kind kind, base::Random& rng);

// Gives the network of `world`, whose run begins, the faults of `config`.
void SetUpNetwork(const SimulationConfig& config, World& world);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_SIMULATION_CONFIG_H_
