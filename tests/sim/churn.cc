#include "tests/sim/churn.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "gossip/contact.h"
#include "gossip/marks/level.h"
#include "gossip/members/epoch.h"
#include "node/replica/replica.h"
#include "storage/floor.h"
#include "tests/sim/checkers/convergence_checker.h"
#include "tests/sim/checkers/dump.h"
#include "tests/sim/checkers/epoch_checker.h"
#include "tests/sim/checkers/keep_checker.h"
#include "tests/sim/checkers/log_checker.h"
#include "tests/sim/checkers/serial_checker.h"
#include "tests/sim/client.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/node_description.h"
#include "tests/sim/node_host.h"
#include "tests/sim/operator.h"
#include "tests/sim/serial_clients.h"
#include "tests/sim/simulation_config.h"
#include "tests/sim/watch_client.h"
#include "tests/sim/world.h"

namespace slipstream::sim {
namespace {

constexpr absl::Duration kChurnGlanceInterval = absl::Milliseconds(100);
constexpr absl::Duration kRestStep = absl::Milliseconds(250);
constexpr absl::Duration kRestMax = absl::Seconds(60);
// Long enough for a delete to be forgotten meanwhile.
constexpr absl::Duration kWatcherAwayMax = absl::Seconds(6);
constexpr int kRestingStepsMin = 6;

// Not thread-safe.
class Churn {
 public:
  explicit Churn(uint64_t seed)
      : seed_(seed),
        rng_(seed),
        config_(DrawConfig(seed, Kind::kChurn, rng_)),
        world_(absl::FromUnixSeconds(1'800'000'000), rng_.Fork()) {
    for (const NodeConfig& node : config_.nodes) {
      hosts_.push_back(&owned_hosts_.emplace_back(hosts_.size(), node, &world_, rng_.Fork()));
    }
    for (NodeHost* const host : hosts_) {
      host->Connect(hosts_);
      host->set_is_plugged_in(!host->options().peers.empty());
    }
    Endpoint endpoint = hosts_.size();
    while (clients_.size() < config_.client_count) {
      clients_.emplace_back(endpoint++, config_.client, hosts_, &world_, rng_.Fork());
    }
    while (watchers_.size() < config_.watcher_count) {
      watchers_.emplace_back(endpoint++, hosts_, &world_, rng_.Fork())
          .set_away_max(kWatcherAwayMax);
    }
    auto epochs = std::make_unique<EpochChecker>(&world_.failures);
    epochs_ = epochs.get();
    world_.checkers.push_back(std::move(epochs));
    world_.checkers.push_back(std::make_unique<KeepChecker>(&world_.failures));
    world_.checkers.push_back(std::make_unique<ConvergenceChecker>(&world_.failures));
    world_.checkers.push_back(std::make_unique<LogChecker>(&world_.failures));
    auto serial = std::make_unique<SerialChecker>(/*tolerance=*/nullptr, &world_.failures);
    serial_checker_ = serial.get();
    world_.checkers.push_back(std::move(serial));
    if (config_.serial.client_count != 0) {
      serial_.emplace(endpoint, config_.serial, hosts_, &world_, rng_.Fork());
    }
    nemesis_.emplace(config_.nemesis, hosts_, &world_, rng_.Fork());
    operator_.emplace(DrawDeeds(), config_.nemesis.gap_max, hosts_, epochs_, &world_, rng_.Fork());
  }

  SimulationResult Run() {
    RunFaults();
    const uint64_t serial_count = serial_checker_->success_count();
    if (!HasFailed()) Heal();
    if (!HasFailed()) AwaitRest();
    if (!HasFailed() && serial_.has_value()) ConcludeSerial();
    if (!HasFailed()) world_.Tell(&Checker::OnQuiesced, Members());
    SimulationResult result{.seed = seed_,
                            .trace_hash = world_.trace.hash(),
                            .serial_count = serial_count,
                            .term_count = serial_checker_->term_count(),
                            .fault_count = nemesis_->fault_count(),
                            .node_count = epochs_->latest().seats.size(),
                            .epoch_count = epochs_->latest().number,
                            .discarded_count = discarded_count_,
                            .converged_after_seconds = absl::ToDoubleSeconds(rested_after_),
                            .failure = world_.failures.first()};
    for (const Client& client : clients_) {
      result.operation_count += client.answered_count();
      result.level_count += client.level_count();
    }
    if (HasFailed()) result.trace_tail = world_.trace.Tail();
    return result;
  }

 private:
  DeedWeights DrawDeeds() {
    DeedWeights deeds{.copy = 4};
    for (uint64_t* const weight :
         {&deeds.join, &deeds.add, &deeds.remove, &deeds.replace, &deeds.empty, &deeds.put_back}) {
      *weight = rng_.OneIn(3) ? 0 : 1 + rng_.Below(4);
    }
    deeds.put_back *= 3;  // It needs a copy, and a moment at which all is calm.
    return deeds;
  }

  void RunFaults() {
    SetUpNetwork(config_, world_);
    for (NodeHost* const host : hosts_) host->Start();
    for (Client& client : clients_) client.Start();
    for (WatchClient& watcher : watchers_) watcher.Start();
    if (serial_.has_value()) serial_->Start();
    nemesis_->Start();
    operator_->Start();
    ScheduleGlance();
    RunFor(config_.fault_duration);
  }

  void Heal() {
    world_.network.set_options(NetworkOptions{});
    for (Client& client : clients_) client.Stop();
    for (WatchClient& watcher : watchers_) watcher.Stay();
    if (serial_.has_value()) serial_->Stop();
    operator_->Stop();
    nemesis_->Heal();
    RunFor(config_.client.timeout);
  }

  void AwaitRest() {
    const absl::Time healed_at = world_.scheduler.now();
    for (int resting_count = 0; resting_count < kRestingStepsMin && !HasFailed();) {
      RunFor(kRestStep);
      const std::string found = FindUnrest();
      resting_count = found.empty() ? resting_count + 1 : 0;
      if (found.empty()) continue;
      rested_after_ = world_.scheduler.now() - healed_at;
      if (rested_after_ >= kRestMax)
        world_.failures.Report(
            "liveness",
            absl::StrCat(found, ", a minute after all faults have ended", DescribeNodes()));
    }
  }

  void ConcludeSerial() {
    std::vector<NodeHost*> members;
    for (const gossip::Seat& seat : epochs_->latest().seats) {
      members.push_back(&operator_->HostOf(seat));
    }
    const absl::Duration rested_after = rested_after_;
    serial_->Conclude(members);
    AwaitRest();
    rested_after_ = std::max(rested_after_, rested_after);
  }

  // Says what keeps the cluster from being at rest; empty if nothing does.
  std::string FindUnrest() {
    const gossip::Epoch& epoch = epochs_->latest();
    if (epoch.number == 0) return "there is no epoch";
    for (const gossip::Seat& seat : epoch.seats) {
      // It may have been switched off while it was being added.
      operator_->HostOf(seat).set_is_plugged_in(true);
      operator_->HostOf(seat).Start();
      if (!operator_->IsReady(seat))
        return absl::StrCat(seat.name, " at ", seat.endpoint, " is not ready in epoch ",
                            epoch.number);
      if (seat.role == gossip::MemberRole::kJoining)
        return absl::StrCat(seat.name, " is still joining");
    }
    const std::vector<RestingNode> members = Members();
    for (const RestingNode& member : members) {
      node::Replica& replica = *member.replica;
      const std::string& name = replica.options().name;
      const std::vector<storage::Entry> entries = EntriesOf(replica.engine());
      if (std::any_of(entries.begin(), entries.end(), storage::IsMortal))
        return name + " has a key that it should forget";
      if (replica.tree().Root() != members[0].replica->tree().Root())
        return name + " has another root";
      if (const absl::Status all = replica.CheckLevel(gossip::Level::kAll); !all.ok())
        return absl::StrCat(name, ": ", all.message());
    }
    SwitchOffOthers();
    const auto is_current = [](const WatchClient& watcher) { return watcher.is_current(); };
    return std::all_of(watchers_.begin(), watchers_.end(), is_current) ? ""
                                                                       : "a watch is not current";
  }

  // So the watchers end at members, and those show that they need nobody else.
  void SwitchOffOthers() {
    std::set<NodeHost*> others(hosts_.begin(), hosts_.end());
    for (const gossip::Seat& seat : epochs_->latest().seats) others.erase(&operator_->HostOf(seat));
    for (NodeHost* const host : hosts_) {
      if (!others.contains(host)) continue;
      host->set_is_plugged_in(false);
      host->Crash(Death::kStop);
    }
  }

  std::string DescribeNodes() const {
    std::string text;
    for (NodeHost* const host : hosts_) text += DescribeNode(*host);
    return text;
  }

  std::vector<RestingNode> Members() {
    std::vector<RestingNode> members;
    for (const gossip::Seat& seat : epochs_->latest().seats)
      members.push_back(operator_->HostOf(seat).resting());
    return members;
  }

  void ScheduleGlance() {
    world_.scheduler.After(kChurnGlanceInterval, [this] {
      NodeHost& host = *hosts_[rng_.Below(hosts_.size())];
      host.Glance();
      if (host.is_up())
        discarded_count_ =
            std::max(discarded_count_, host.replica().store().discarder().discarded_count());
      ScheduleGlance();
    });
  }

  void RunFor(absl::Duration duration) {
    world_.scheduler.RunUntil(world_.scheduler.now() + duration, [this] { return HasFailed(); });
  }

  bool HasFailed() const { return world_.failures.first().has_value(); }

  const uint64_t seed_;
  base::Random rng_;
  const SimulationConfig config_;
  World world_;
  std::deque<NodeHost> owned_hosts_;
  std::vector<NodeHost*> hosts_;
  std::deque<Client> clients_;
  std::deque<WatchClient> watchers_;
  absl::optional<SerialClients> serial_;
  // Among the world's checkers.
  const EpochChecker* epochs_ = nullptr;
  const SerialChecker* serial_checker_ = nullptr;
  absl::optional<Nemesis> nemesis_;
  absl::optional<Operator> operator_;
  uint64_t discarded_count_ = 0;
  absl::Duration rested_after_;
};

}  // namespace

SimulationResult RunChurn(uint64_t seed) { return Churn(seed).Run(); }

}  // namespace slipstream::sim
