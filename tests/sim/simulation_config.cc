#include "tests/sim/simulation_config.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/random.h"
#include "storage/options.h"

namespace slipstream::sim {
namespace {

constexpr absl::Duration kSlowDiskCallTimeout = absl::Milliseconds(300);
// Where clocks are this close, a jump is enough to have records held back.
constexpr absl::Duration kCloseOffsetMax = absl::Milliseconds(200);
constexpr absl::Duration kCloseSkewMax = absl::Seconds(2);
// By the number of the seed, so that any few seeds have their share.
constexpr uint64_t kSerialPeriod = 4;
// There is time for a first leader, and for another.
constexpr absl::Duration kSerialDurationMin = absl::Seconds(6);
constexpr absl::Duration kFoundingTime = absl::Milliseconds(300);

absl::Duration DurationBetween(absl::Duration min, absl::Duration max, base::Random& rng) {
  return min + (max - min) * rng.Fraction();
}

storage::SyncPolicy DrawSyncPolicy(base::Random& rng) {
  switch (rng.Below(10)) {
    case 0:
      return storage::SyncPolicy::kInterval;
    case 1:
      return storage::SyncPolicy::kNone;
    default:
      return storage::SyncPolicy::kAlways;
  }
}

// The same for all nodes of a run. Small, so that every bound is met.
node::ReplicaOptions DrawReplicaOptions(size_t node_count, base::Random& rng) {
  node::ReplicaOptions options;
  for (size_t index = 0; index < node_count; ++index) {
    options.peers.push_back(absl::StrCat("node", index));
  }
  options.gossip_interval = DurationBetween(absl::Milliseconds(300), absl::Seconds(1), rng);
  options.call_timeout = DurationBetween(absl::Milliseconds(300), absl::Seconds(3), rng);
  options.audits_max = 1 + rng.Below(2);
  if (rng.OneIn(2)) options.message_bytes_max = 4096 + rng.Below(16 << 10);
  if (rng.OneIn(3)) options.push_queue_bytes_max = rng.Below(4096);
  // With a small sample even the few keys of a run are worth a descent.
  if (rng.OneIn(2)) options.sample_count = 1 + rng.Below(4);
  if (options.sample_count <= 2) options.bulk_copy_keys_min = 1;
  options.push_calls_max = 1 + rng.Below(2);
  options.storage.sync = DrawSyncPolicy(rng);
  options.storage.limits = {.key_bytes_max = 64,
                            .value_bytes_max = 16 << 10,
                            .batch_operations_max = 20,
                            .batch_bytes_max = 48 << 10};
  options.storage.segment_bytes = (64 + 4 * rng.Below(64)) << 10;
  options.storage.frame_bytes_target = 4096 << rng.Below(4);
  options.storage.unflushed_bytes_max = rng.Below(64 << 10);
  // Half of the clusters have no memory for entries, and most write checkpoints all the time.
  if (rng.OneIn(2)) options.storage.memory_limit_bytes = 1;
  if (!rng.OneIn(4)) options.storage.checkpoint_bytes = (4 + rng.Below(256)) << 10;
  options.storage.value_cache_bytes = 256 << 10;
  if (options.audits_max == 1) options.storage.compaction_slack_segments = 4;
  return options;
}

// Gives all nodes disks that are so slow that no call may take many reads, and much to repair.
void SlowDisksDown(SimulationConfig& config, base::Random& rng) {
  config.loaded_key_count = 100 + rng.Below(400);
  const auto reads_per_call = static_cast<double>(50 + rng.Below(100));
  for (NodeConfig& node : config.nodes) {
    node.replica.call_timeout = kSlowDiskCallTimeout;
    node.read_time = kSlowDiskCallTimeout / reads_per_call;
  }
}

NetworkOptions DrawNetwork(base::Random& rng) {
  NetworkOptions network{.delay_max = absl::Milliseconds(1 + rng.Below(10))};
  if (rng.OneIn(2)) network.loss = rng.Fraction() * rng.Fraction() * 0.1;
  if (rng.OneIn(2)) network.duplicate = rng.Fraction() * 0.1;
  if (rng.OneIn(2)) {
    network.tail = rng.Fraction() * 0.02;
    network.delay_tail_max = absl::Seconds(1);
  }
  return network;
}

NemesisConfig DrawNemesis(base::Random& rng) {
  NemesisConfig nemesis;
  nemesis.gap_max = DurationBetween(absl::Milliseconds(200), absl::Seconds(2), rng);
  nemesis.duration_max = nemesis.gap_max * (0.5 + 2.5 * rng.Fraction());
  // Each run its own mixture: some faults are found only where others are rare.
  FaultWeights& weights = nemesis.weights;
  for (uint64_t* const weight :
       {&weights.power_loss, &weights.kill, &weights.stop, &weights.pause, &weights.isolation,
        &weights.one_way_cut, &weights.partial_partition, &weights.clog, &weights.disk_failure,
        &weights.peer_change, &weights.emptied_disk, &weights.old_copy, &weights.clone,
        &weights.clock_jump}) {
    *weight = rng.OneIn(2) ? 0 : 1 + rng.Below(4);
  }
  weights.power_loss += 1;  // One at least must be possible.
  nemesis.loses_clocks = rng.OneIn(4);
  if (!rng.OneIn(4)) nemesis.clock_offset_max = kCloseOffsetMax;
  return nemesis;
}

ClientConfig DrawClient(base::Random& rng) {
  return {.key_count = 2 + rng.Below(rng.OneIn(3) ? 6 : 60),
          .pause_max = absl::Milliseconds(5 + rng.Below(60)),
          .level_share = rng.OneIn(4) ? 0 : rng.Fraction(),
          .token_share = rng.OneIn(4) ? 0 : rng.Fraction(),
          .move_period = 1 + rng.Below(8)};
}

std::vector<NodeConfig> DrawNodes(Kind kind, absl::Duration clock_offset_max, base::Random& rng) {
  size_t node_count = rng.OneIn(3) ? 4 + rng.Below(2) : 3;
  if (kind == Kind::kWide) node_count = 7 + rng.Below(4);
  NodeConfig node{.replica = DrawReplicaOptions(node_count, rng),
                  .flush_delay_max = absl::Milliseconds(rng.OneIn(8) ? 200 : 1 + rng.Below(10)),
                  .scrubs = rng.OneIn(2)};
  if (clock_offset_max == kCloseOffsetMax) node.replica.clock_skew_max = kCloseSkewMax;
  std::vector<NodeConfig> nodes;
  for (size_t index = 0; index < node_count; ++index) {
    node.replica.name = absl::StrCat("name", index);
    node.clock_offset = clock_offset_max * (2 * rng.Fraction() - 1);
    if (rng.OneIn(2)) node.clock_offset /= 100;
    node.clock_drift = (2 * rng.Fraction() - 1) * 0.002;
    nodes.push_back(node);
  }
  return nodes;
}

void Lengthen(SimulationConfig& config, base::Random& rng) {
  config.client_count = 16 + rng.Below(32);
  config.client.key_count = 100 + rng.Below(400);
  config.client.pause_max /= 2;
  config.nemesis.gap_max *= 2;
  config.fault_duration = DurationBetween(absl::Seconds(10), absl::Seconds(20), rng);
}

SimulationConfig DrawFixedConfig(Kind kind, base::Random& rng) {
  SimulationConfig config;
  config.nemesis = DrawNemesis(rng);
  config.nodes = DrawNodes(kind, config.nemesis.clock_offset_max, rng);
  config.network = DrawNetwork(rng);
  config.client_count = 2 + rng.Below(6);
  config.watcher_count = rng.Below(3);
  config.client = DrawClient(rng);
  config.fault_duration = DurationBetween(absl::Seconds(1), absl::Seconds(6), rng);
  if (rng.OneIn(2)) config.flip_count = 1 + rng.Below(8);
  config.restarts_damaged = rng.OneIn(2);
  if (kind == Kind::kLong) {
    Lengthen(config, rng);
  } else if (config.nodes[0].replica.storage.memory_limit_bytes != 0 && rng.OneIn(6)) {
    SlowDisksDown(config, rng);
  } else if (config.nodes[0].replica.sample_count == node::ReplicaOptions().sample_count &&
             rng.OneIn(3)) {
    config.absence = static_cast<Absence>(rng.Below(3));
  }
  // A spare draw: one more or less here changes the run of each seed that a test or a mutant names.
  rng.Below(3);
  return config;
}

SimulationConfig DrawChurnConfig(base::Random& rng) {
  constexpr size_t kFounderCount = 3;
  constexpr size_t kMachineCount = 5;
  SimulationConfig config;
  config.nemesis = DrawNemesis(rng);
  FaultWeights& weights = config.nemesis.weights;
  // The operator sees to these, and leaves a majority its data.
  weights.peer_change = weights.emptied_disk = weights.old_copy = weights.clone = 0;
  config.nemesis.loses_clocks = false;
  config.nemesis.gap_max = DurationBetween(absl::Milliseconds(500), absl::Seconds(3), rng);
  config.nemesis.duration_max = config.nemesis.gap_max * rng.Fraction();

  NodeConfig node = DrawNodes(Kind::kChurn, config.nemesis.clock_offset_max, rng)[0];
  node.replica.peers.resize(kFounderCount);
  node.replica.gossip_interval /= 3;
  node.replica.storage.sync = storage::SyncPolicy::kAlways;
  node.replica.expired_grace =
      DurationBetween(absl::Milliseconds(50), absl::Milliseconds(800), rng);
  if (rng.OneIn(2)) node.replica.non_voter_absence_max = absl::Seconds(3);
  for (size_t index = 0; index < kMachineCount; ++index) {
    if (index == kFounderCount) node.replica.peers.clear();
    node.replica.name = absl::StrCat("name", index);
    node.clock_offset =
        config.nemesis.clock_offset_max * (2 * rng.Fraction() - 1) / (rng.OneIn(2) ? 1 : 100);
    config.nodes.push_back(node);
  }
  config.network = DrawNetwork(rng);
  config.client_count = 2 + rng.Below(3);
  config.watcher_count = rng.Below(3);
  config.client = DrawClient(rng);
  // Of many keys, one that is deleted stays so for a while.
  if (!rng.OneIn(4)) config.client.key_count = 50 + rng.Below(100);
  config.fault_duration = DurationBetween(absl::Seconds(5), absl::Seconds(15), rng);
  return config;
}

// Six addresses for three or four machines, with one clock and a network that loses little.
SimulationConfig DrawPastConfig(base::Random& rng) {
  constexpr size_t kAddressCount = 6;
  SimulationConfig config;
  NodeConfig node{.replica = DrawReplicaOptions(/*node_count=*/0, rng)};
  node.replica.gossip_interval /= 2;
  node.replica.storage.sync = storage::SyncPolicy::kAlways;
  node.replica.expired_grace =
      DurationBetween(absl::Milliseconds(100), absl::Milliseconds(500), rng);
  const bool has_given_names = rng.OneIn(2);
  for (size_t index = 0; index < kAddressCount; ++index) {
    node.replica.name = absl::StrCat("name", index);
    if (has_given_names) node.replica.machine.node = node.replica.name;
    config.nodes.push_back(node);
  }
  config.network = {.loss = rng.OneIn(2) ? 0 : 0.01,
                    .duplicate = 0.01,
                    .delay_max = absl::Milliseconds(1 + rng.Below(20))};
  return config;
}

// One node or three, which compare their clocks several times in a grace.
SimulationConfig DrawMachinesConfig(base::Random& rng) {
  const size_t node_count = rng.OneIn(4) ? 1 : 3;
  SimulationConfig config;
  NodeConfig node{.replica = DrawReplicaOptions(node_count == 1 ? 0 : node_count, rng)};
  node.replica.gossip_interval = absl::Milliseconds(150);
  node.replica.push_queue_bytes_max = node::ReplicaOptions().push_queue_bytes_max;
  node.replica.storage.sync = storage::SyncPolicy::kAlways;
  node.replica.storage.on_damage = storage::OnDamage::kServeRest;
  node.replica.expired_grace = DurationBetween(absl::Milliseconds(600), absl::Seconds(1), rng);
  for (size_t index = 0; index < node_count; ++index) {
    node.replica.name = absl::StrCat("name", index);
    config.nodes.push_back(node);
  }
  config.network = {.delay_max = absl::Milliseconds(1 + rng.Below(10))};
  return config;
}

// Two, three or five voters and perhaps a non-voter, with the default times. Messages and the queue
// of pushes are so small that a few large values are a backlog.
SimulationConfig DrawPlainConfig(base::Random& rng) {
  constexpr std::array<size_t, 4> kVoterCounts = {2, 3, 3, 5};
  const size_t voter_count = kVoterCounts[rng.Below(kVoterCounts.size())];
  const size_t node_count = voter_count + (rng.OneIn(4) ? 1 : 0);
  NodeConfig node{.replica = DrawReplicaOptions(voter_count, rng), .scrubs = rng.OneIn(2)};
  node::ReplicaOptions& options = node.replica;
  options.gossip_interval = node::ReplicaOptions().gossip_interval;
  options.call_timeout = node::ReplicaOptions().call_timeout;
  options.message_bytes_max = 4096;
  options.push_queue_bytes_max = 16 << 10;
  options.storage.sync = storage::SyncPolicy::kAlways;
  options.storage.on_damage = storage::OnDamage::kServeRest;
  if (rng.OneIn(2)) options.expired_grace = absl::Seconds(3);
  SimulationConfig config;
  for (size_t index = 0; index < node_count; ++index) {
    options.name = options.machine.node = absl::StrCat("name", index);
    node.clock_offset = absl::Milliseconds(1) * rng.Fraction();
    if (index == voter_count) {
      options.join = std::exchange(options.peers, {});
      options.is_non_voter = true;
    }
    config.nodes.push_back(node);
  }
  config.network = {
      .duplicate = 0.01, .delay_max = absl::Milliseconds(1 + rng.Below(10)), .resends = true};
  return config;
}

void AddSerialClients(SimulationConfig& config, base::Random& rng) {
  config.serial = {.client_count = 3 + rng.Below(5),
                   .key_count = 3 + rng.Below(4),
                   .pause_max = absl::Milliseconds(20 + rng.Below(200)),
                   .move_period = 2 + rng.Below(20)};
  config.nemesis.aims_at_leader = true;
  config.nemesis.weights.disk_hang = 2;
  // After these the calls are not judged: checkers/tolerance.h.
  if (!rng.OneIn(4)) config.nemesis.weights.old_copy = config.nemesis.weights.clone = 0;
  config.fault_duration = std::max(config.fault_duration, kSerialDurationMin);
}

void FocusOnLeader(SimulationConfig& config, base::Random& rng) {
  config.client_count = 1;
  config.client.pause_max *= 10;
  // Then a fault mostly finds a write that waits at the leader.
  config.serial.client_count += 6;
  // Then a write that waits at a leader which is cut off is still waiting when that is back.
  if (rng.OneIn(2)) config.serial.timeout_max *= 4;
  config.loaded_key_count = config.flip_count = 0;
  config.absence.reset();
  config.fault_duration = DurationBetween(absl::Seconds(8), absl::Seconds(16), rng);
  config.nemesis.gap_max = DurationBetween(absl::Seconds(2), absl::Seconds(4), rng);
  config.nemesis.duration_max = DurationBetween(absl::Seconds(1), absl::Seconds(3), rng);
  FaultWeights& weights = config.nemesis.weights;
  weights.old_copy = weights.clone = weights.peer_change = 0;
  weights.emptied_disk /= 2;
  weights.isolation += 4;
  weights.pause += 2;
  weights.freeze += 6;
  weights.clock_jump += 1;
  config.hangs_last_leader = rng.OneIn(2);
  for (NodeConfig& node : config.nodes) {
    node.replica.gossip_interval /= 3;
    node.replica.call_timeout /= 2;
    node.replica.storage.memory_limit_bytes = storage::Options().memory_limit_bytes;
    node.read_time = absl::ZeroDuration();
    node.scrubs = false;
  }
}

}  // namespace

SimulationConfig DrawConfig(uint64_t seed, Kind kind, base::Random& rng) {
  if (kind == Kind::kPast) return DrawPastConfig(rng);
  if (kind == Kind::kMachines) return DrawMachinesConfig(rng);
  if (kind == Kind::kPlain) return DrawPlainConfig(rng);
  SimulationConfig config =
      kind == Kind::kChurn ? DrawChurnConfig(rng) : DrawFixedConfig(kind, rng);
  if (kind == Kind::kSerial || seed % kSerialPeriod == kSerialPeriod - 1) {
    AddSerialClients(config, rng);
  }
  if (kind == Kind::kSerial) FocusOnLeader(config, rng);
  return config;
}

void SetUpNetwork(const SimulationConfig& config, World& world) {
  if (config.serial.client_count == 0) return world.network.set_options(config.network);
  // Serial calls take an epoch. A first call that is lost would put that off beyond the run.
  world.scheduler.After(kFoundingTime,
                        [&world, options = config.network] { world.network.set_options(options); });
}

}  // namespace slipstream::sim
