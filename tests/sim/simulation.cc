#include "tests/sim/simulation.h"

#include <malloc.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/random.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/level.h"
#include "node/files/marks_file.h"
#include "node/replica/replica.h"
#include "storage/io/file_system.h"
#include "storage/options.h"
#include "tests/sim/checkers/batch_checker.h"
#include "tests/sim/checkers/convergence_checker.h"
#include "tests/sim/checkers/copies.h"
#include "tests/sim/checkers/cost_checker.h"
#include "tests/sim/checkers/final_state_checker.h"
#include "tests/sim/checkers/log_checker.h"
#include "tests/sim/checkers/majority_checker.h"
#include "tests/sim/checkers/marks_checker.h"
#include "tests/sim/checkers/output_rule_checker.h"
#include "tests/sim/checkers/promise_checker.h"
#include "tests/sim/checkers/register_checker.h"
#include "tests/sim/checkers/rewrite_checker.h"
#include "tests/sim/checkers/serial_checker.h"
#include "tests/sim/checkers/session_checker.h"
#include "tests/sim/checkers/tolerance.h"
#include "tests/sim/checkers/version_checker.h"
#include "tests/sim/checkers/vote_checker.h"
#include "tests/sim/checkers/watch_checker.h"
#include "tests/sim/churn.h"
#include "tests/sim/client.h"
#include "tests/sim/damage.h"
#include "tests/sim/edges/edges.h"
#include "tests/sim/groups/groups.h"
#include "tests/sim/machines/machines.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/node_description.h"
#include "tests/sim/node_host.h"
#include "tests/sim/past.h"
#include "tests/sim/plain/plain.h"
#include "tests/sim/serial_clients.h"
#include "tests/sim/simulation_config.h"
#include "tests/sim/watch_client.h"
#include "tests/sim/world.h"

namespace slipstream::sim {
namespace {

constexpr absl::Duration kGlanceInterval = absl::Milliseconds(500);
// Within this after the faults the cluster must be at rest: backing off lasts up to 24 s.
constexpr absl::Duration kConvergenceMax = absl::Seconds(60);
constexpr absl::Duration kConvergenceStep = absl::Milliseconds(250);
// It must stay so for this long, in which all nodes exchange their roots once more.
constexpr absl::Duration kRest = absl::Seconds(1);

// Of an absence: a list of all keys costs several times what the node may spend.
constexpr size_t kHeldKeyCount = 1000;
constexpr uint64_t kMissedKeysMax = 5;
constexpr absl::Duration kLoadStep = absl::Milliseconds(20);

absl::Time StartTime() { return absl::FromUnixSeconds(1'800'000'000); }

// Says what `replica` has yet to settle; empty if nothing.
std::string LagOf(node::Replica& replica, node::Replica& other) {
  const absl::Status all_vote = replica.CheckLevel(gossip::Level::kAll);
  if (!all_vote.ok()) return std::string(all_vote.message());
  const gossip::Heartbeat heartbeat = replica.heartbeat();
  if (heartbeat.heads != other.store().ledger().heads()) return "it has other heads";
  if (!heartbeat.ahead.empty()) return "it holds writes that are ahead";
  if (replica.engine().stats().damaged_key_count != 0) return "it has a key in quarantine";
  return heartbeat.needs_repair ? "it needs repair" : "";
}

uint64_t CountTombstones(storage::Engine& engine) {
  uint64_t count = 0;
  SLIP_CHECK_OK(engine.VisitEntries(base::RangeOf({}), [&count](const storage::Entry& entry) {
    if (entry.tombstone) ++count;
    return true;
  }));
  return count;
}

// Returns how many live keys of `peer` are missing on `node`, or older there.
uint64_t CountLacking(node::Replica& node, node::Replica& peer) {
  uint64_t count = 0;
  SLIP_CHECK_OK(peer.engine().VisitEntries(base::RangeOf({}), [&](const storage::Entry& entry) {
    if (!entry.tombstone && node.store().VersionOf(entry.key_id) < entry.version) ++count;
    return true;
  }));
  return count;
}

// Not thread-safe.
class Simulation {
 public:
  Simulation(uint64_t seed, Kind kind)
      : seed_(seed),
        rng_(seed),
        config_(DrawConfig(seed, kind, rng_)),
        world_(StartTime(), rng_.Fork()) {
    for (size_t index = 0; index < config_.nodes.size(); ++index) {
      hosts_.push_back(
          std::make_unique<NodeHost>(index, config_.nodes[index], &world_, rng_.Fork()));
      host_pointers_.push_back(hosts_.back().get());
    }
    for (const auto& host : hosts_) host->Connect(host_pointers_);
    for (size_t index = 0; index < config_.client_count; ++index) {
      clients_.push_back(std::make_unique<Client>(hosts_.size() + index, config_.client,
                                                  host_pointers_, &world_, rng_.Fork()));
    }
    for (size_t index = 0; index < config_.watcher_count; ++index) {
      watchers_.push_back(std::make_unique<WatchClient>(hosts_.size() + clients_.size() + index,
                                                        host_pointers_, &world_, rng_.Fork()));
    }
    nemesis_ = std::make_unique<Nemesis>(config_.nemesis, host_pointers_, &world_, rng_.Fork());
    if (config_.serial.client_count != 0) {
      serial_.emplace(hosts_.size() + clients_.size() + watchers_.size(), config_.serial,
                      host_pointers_, &world_, rng_.Fork());
    }
    MakeCheckers();
  }

  SimulationResult Run() {
    RunFaults();
    if (!HasFailed()) Heal();
    if (!HasFailed()) AwaitConvergence();
    if (!HasFailed() && serial_.has_value()) ConcludeSerial();
    if (!HasFailed()) world_.Tell(&Checker::OnQuiesced, Resting());
    if (!HasFailed() && config_.flip_count > 0) RunDamage();
    if (!HasFailed() && config_.absence.has_value()) RunAbsence(*config_.absence);
    return Result();
  }

 private:
  void MakeCheckers() {
    const CrashesCost crashes_cost =
        config_.nodes[0].replica.storage.sync == storage::SyncPolicy::kAlways
            ? CrashesCost::kNothing
            : CrashesCost::kUnsynced;
    auto& checkers = world_.checkers;
    checkers.push_back(
        std::make_unique<PromiseChecker>(&world_.history, crashes_cost, &world_.failures));
    checkers.push_back(
        std::make_unique<VersionChecker>([this] { return LatestClock(); }, &world_.failures));
    if (crashes_cost == CrashesCost::kNothing) {
      checkers.push_back(std::make_unique<OutputRuleChecker>(
          [this](size_t node) { return hosts_[node]->replica().engine().durable_lsn(); },
          &world_.failures));
    }
    checkers.push_back(std::make_unique<BatchChecker>(&world_.failures));
    checkers.push_back(
        std::make_unique<FinalStateChecker>(&world_.history, crashes_cost, &world_.failures));
    checkers.push_back(std::make_unique<ConvergenceChecker>(&world_.failures));
    checkers.push_back(std::make_unique<LogChecker>(&world_.failures));
    checkers.push_back(std::make_unique<CostChecker>(&world_.failures));
    auto owned = std::make_unique<Copies>(hosts_.size(), crashes_cost, &world_.failures);
    Copies* const copies = owned.get();
    checkers.push_back(std::move(owned));
    checkers.push_back(std::make_unique<MarksChecker>(copies, &world_.failures));
    checkers.push_back(std::make_unique<VoteChecker>(copies, &world_.failures));
    const auto read_disk = [this](size_t node, const auto& key_id) {
      return hosts_[node]->VersionAfterPowerLoss(key_id);
    };
    checkers.push_back(std::make_unique<MajorityChecker>(copies, read_disk, &world_.failures));
    checkers.push_back(std::make_unique<RegisterChecker>(copies, &world_.failures));
    checkers.push_back(std::make_unique<SessionChecker>(copies, &world_.failures));
    checkers.push_back(std::make_unique<WatchChecker>(copies, &world_.failures));
    checkers.push_back(std::make_unique<RewriteChecker>(&world_.failures));
    auto tolerance = std::make_unique<Tolerance>(hosts_.size());
    auto serial = std::make_unique<SerialChecker>(tolerance.get(), &world_.failures);
    serial_checker_ = serial.get();
    checkers.push_back(std::move(tolerance));
    checkers.push_back(std::move(serial));
  }

  void RunFaults() {
    SetUpNetwork(config_, world_);
    for (const auto& host : hosts_) host->Start();
    if (config_.loaded_key_count != 0) clients_[0]->Load(0, config_.loaded_key_count);
    for (const auto& client : clients_) client->Start();
    for (const auto& watcher : watchers_) watcher->Start();
    if (serial_.has_value()) serial_->Start();
    nemesis_->Start();
    ScheduleGlance();
    RunFor(config_.fault_duration);
    serial_count_ = serial_checker_->success_count();
  }

  void Heal() {
    world_.network.set_options(NetworkOptions{});
    for (const auto& client : clients_) client->Stop();
    for (const auto& watcher : watchers_) watcher->Stay();
    if (serial_.has_value()) serial_->Stop();
    nemesis_->Heal();
    healed_at_ = world_.scheduler.now();
    // What clients had under way ends, too.
    RunFor(config_.client.timeout);
    if (!AllAreUp()) world_.failures.Report("P8 recovery", "a node is down after the faults");
    if (!HasFailed()) world_.Tell(&Checker::OnHealed, Resting());
  }

  void AwaitConvergence() {
    absl::Time equal_since = absl::InfiniteFuture();
    Failure unrest;
    while (world_.scheduler.now() - healed_at_ < kConvergenceMax) {
      RunFor(kConvergenceStep);
      if (HasFailed()) return;
      if (absl::optional<Failure> found = FindUnrest()) {
        unrest = *std::move(found);
        equal_since = absl::InfiniteFuture();
        continue;
      }
      equal_since = std::min(equal_since, world_.scheduler.now());
      if (world_.scheduler.now() - equal_since < kRest) continue;
      converged_after_ = equal_since - healed_at_;
      return;
    }
    absl::StrAppend(&unrest.what, ", ", absl::FormatDuration(kConvergenceMax),
                    " after all faults have ended");
    for (const auto& host : hosts_) unrest.what += DescribeNode(*host);
    world_.failures.Report(unrest.invariant, unrest.what);
  }

  void ConcludeSerial() {
    const absl::Duration converged_after = converged_after_;
    serial_->Conclude(host_pointers_);
    if (config_.hangs_last_leader && !HasFailed()) {
      // Disks that have hung count as slow for a while, and the leader's window must pass.
      RunFor(node::DiskWatch::kCalmTime);
      serial_->OutlastHangingLeader();
    }
    healed_at_ = world_.scheduler.now();
    if (!HasFailed()) AwaitConvergence();
    converged_after_ = std::max(converged_after_, converged_after);
  }

  // Damages one disk; the others then must give back what it has lost.
  void RunDamage() {
    const size_t damaged = rng_.Below(hosts_.size());
    NodeHost& host = *hosts_[damaged];
    host.set_on_damage(storage::OnDamage::kServeRest);
    world_.Tell(&Checker::OnDamaged, damaged);
    std::vector<RestingNode> others = Resting();
    others.erase(others.begin() + static_cast<std::ptrdiff_t>(damaged));
    world_.Tell(&Checker::OnHealed, others);
    CheckReadsAcross(host, world_, [&] {
      if (config_.restarts_damaged) host.Crash(Death::kKill);
      FlipBits(host, config_.flip_count, rng_);
      host.Start();
    });
    const absl::Duration converged_after = converged_after_;
    healed_at_ = world_.scheduler.now();
    if (!HasFailed()) AwaitConvergence();
    if (!HasFailed()) world_.Tell(&Checker::OnQuiesced, Resting());
    converged_after_ = std::max(converged_after_, converged_after);
  }

  // Has a node miss a few writes, while it holds many that its marks may not cover.
  void RunAbsence(Absence absence) {
    NodeHost& absent = *hosts_[1];
    clients_[0]->Load(0, kHeldKeyCount);
    healed_at_ = world_.scheduler.now();
    const auto has_all = [&] {
      storage::Engine& engine = absent.replica().engine();
      if (absent.replica().tree().Root() != hosts_[0]->replica().tree().Root()) return false;
      return engine.Flush(storage::Engine::FlushMode::kSync).ok();
    };
    do {
      RunFor(kLoadStep);
    } while (!HasFailed() && !has_all() && world_.scheduler.now() - healed_at_ < kConvergenceMax);
    if (absence != Absence::kKilledAfterLoad) AwaitConvergence();
    if (HasFailed()) return;
    const size_t missed_count = 1 + rng_.Below(kMissedKeysMax);
    Lag lag;
    if (absence != Absence::kStopped) {
      lag.tombstone_count = CountTombstones(absent.replica().engine());
    }
    absent.Crash(absence == Absence::kKilledAfterLoad ? Death::kKill : Death::kStop);
    if (absence == Absence::kWithoutMarks) {
      const RestingNode node = absent.resting();
      SLIP_CHECK_OK(node.disk->Remove(storage::JoinPath(node.directory, node::kMarksFileName)));
    }
    AwaitOthers();
    clients_[0]->Load(0, missed_count);
    AwaitOthers();
    absent.Start();
    if (HasFailed()) return;
    // A start may find damage that nobody had read, and that costs the node more keys.
    lag.key_count = CountLacking(absent.replica(), hosts_[0]->replica());
    world_.Tell(&Checker::OnFallenBehind, lag);
    healed_at_ = world_.scheduler.now();
    if (!HasFailed()) AwaitConvergence();
  }

  // Gives the nodes that are up the time to agree.
  void AwaitOthers() { RunFor(5 * config_.nodes[0].replica.gossip_interval); }

  void ScheduleGlance() {
    world_.scheduler.After(kGlanceInterval, [this] {
      hosts_[rng_.Below(hosts_.size())]->Glance();
      ScheduleGlance();
    });
  }

  void RunFor(absl::Duration duration) {
    world_.scheduler.RunUntil(world_.scheduler.now() + duration, [this] { return HasFailed(); });
  }

  bool HasFailed() const { return world_.failures.first().has_value(); }

  absl::Time LatestClock() const {
    absl::Time latest = absl::InfinitePast();
    for (const auto& host : hosts_)
      latest = std::max(latest, host->clock().ReadAtMost(world_.scheduler.now()));
    return latest;
  }

  bool AllAreUp() const {
    return std::all_of(hosts_.begin(), hosts_.end(),
                       [](const auto& host) { return host->is_up(); });
  }

  // Returns what keeps the cluster from being at rest, if anything does.
  absl::optional<Failure> FindUnrest() {
    if (!AllAreUp()) return Failure{"P8 recovery", "a node is down"};
    node::Replica& first = hosts_[0]->replica();
    for (const auto& host : hosts_) {
      if (host->replica().tree().Root() != first.tree().Root()) {
        return Failure{"P5 convergence", "roots differ"};
      }
    }
    for (const auto& host : hosts_) {
      const std::string lag = LagOf(host->replica(), first);
      if (!lag.empty()) return Failure{"liveness", absl::StrCat("node ", host->index(), ": ", lag)};
    }
    for (const auto& watcher : watchers_) {
      if (!watcher->is_current()) return Failure{"liveness", "a watch is not current"};
    }
    return absl::nullopt;
  }

  std::vector<RestingNode> Resting() {
    std::vector<RestingNode> nodes;
    for (const auto& host : hosts_) nodes.push_back(host->resting());
    return nodes;
  }

  SimulationResult Result() {
    SimulationResult result{.seed = seed_,
                            .trace_hash = world_.trace.hash(),
                            .serial_count = serial_count_,
                            .term_count = serial_checker_->term_count(),
                            .fault_count = nemesis_->fault_count(),
                            .node_count = hosts_.size(),
                            .converged_after_seconds = absl::ToDoubleSeconds(converged_after_),
                            .failure = world_.failures.first()};
    for (const auto& client : clients_) {
      result.operation_count += client->answered_count();
      result.level_count += client->level_count();
    }
    for (const auto& host : hosts_) {
      if (!host->is_up()) continue;
      result.repair_count += host->replica().repair_stats().repair_count;
      const storage::EngineStats stats = host->replica().engine().stats();
      result.evicted_count += stats.evicted_count;
      result.checkpoint_count += stats.checkpoint_count;
      result.compacted_segment_count += stats.compacted_segment_count;
    }
    if (HasFailed()) result.trace_tail = world_.trace.Tail();
    return result;
  }

  const uint64_t seed_;
  base::Random rng_;
  const SimulationConfig config_;
  World world_;
  std::vector<std::unique_ptr<NodeHost>> hosts_;
  std::vector<NodeHost*> host_pointers_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::unique_ptr<WatchClient>> watchers_;
  absl::optional<SerialClients> serial_;
  const SerialChecker* serial_checker_ = nullptr;  // Among the world's checkers.
  uint64_t serial_count_ = 0;
  std::unique_ptr<Nemesis> nemesis_;
  absl::Time healed_at_;
  absl::Duration converged_after_;
};

}  // namespace

absl::optional<Kind> ParseKind(absl::string_view name) {
  if (name == "short") return Kind::kShort;
  if (name == "long") return Kind::kLong;
  if (name == "churn") return Kind::kChurn;
  if (name == "serial") return Kind::kSerial;
  if (name == "wide") return Kind::kWide;
  if (name == "past") return Kind::kPast;
  if (name == "machines") return Kind::kMachines;
  if (name == "groups") return Kind::kGroups;
  if (name == "plain") return Kind::kPlain;
  if (name == "edges") return Kind::kEdges;
  return absl::nullopt;
}

SimulationResult RunSimulation(uint64_t seed, Kind kind) {
  // One thread cannot deadlock, and looking for it is a quarter of a debug build's time.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  // Each life of a node would have the kernel clear the pages that the last one gave back.
  ::mallopt(M_MMAP_THRESHOLD, 32 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 1 << 30);
  if (kind == Kind::kPast) return RunPast(seed);
  if (kind == Kind::kMachines) return RunMachines(seed);
  if (kind == Kind::kGroups) return RunGroups(seed);
  if (kind == Kind::kPlain) return RunPlain(seed);
  if (kind == Kind::kEdges) return RunEdges(seed);
  return kind == Kind::kChurn ? RunChurn(seed) : Simulation(seed, kind).Run();
}

}  // namespace slipstream::sim
