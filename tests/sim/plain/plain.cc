#include "tests/sim/plain/plain.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "gossip/marks/level.h"
#include "tests/sim/node_description.h"
#include "tests/sim/node_host.h"
#include "tests/sim/plain/accidents.h"
#include "tests/sim/plain/rows.h"
#include "tests/sim/plain/truth.h"
#include "tests/sim/plain/users.h"
#include "tests/sim/simulation_config.h"
#include "tests/sim/world.h"

namespace slipstream::sim::plain {
namespace {

// Not thread-safe.
class Run {
 public:
  explicit Run(uint64_t seed)
      : rng_(seed),
        config_(DrawConfig(seed, Kind::kPlain, rng_)),
        world_(absl::FromUnixSeconds(1'800'000'000), rng_.Fork()),
        result_{.seed = seed, .node_count = config_.nodes.size()},
        hosts_(MakeHosts()),
        truth_(MakeTruth()),
        users_(hosts_, &world_, &truth_, rng_.Fork()),
        accidents_(hosts_, &world_, &truth_, &users_, rng_.Fork()),
        rows_(MakeRows(&users_)) {}
  // After a failure calls may be under way, which hold files of the machines' disks.
  ~Run() { std::exchange(world_.scheduler, Scheduler(world_.scheduler.now())); }

  SimulationResult Play() {
    Found();
    // By the number of the seed, so that any few seeds have their share.
    const Accidents::Kind* kind = &Accidents::KindOf(result_.seed);
    const uint64_t accident_count = !kind->may_linger && rng_.OneIn(4) ? 2 : 1;
    for (; result_.fault_count < accident_count && !HasFailed(); ++result_.fault_count) {
      users_.set_rest(false);
      RunFor(kNewsTime * (1 + rng_.Fraction()));
      accidents_.Strike(*kind);
      absl::StrAppend(&story_, "; ", kind->name, " at node ", accidents_.victim());
      Recover();
      kind = &Accidents::KindOf(rng_.Next());
    }
    result_.operation_count = users_.answered_count();
    result_.trace_hash = world_.trace.hash();
    result_.failure = world_.failures.first();
    if (!HasFailed()) return result_;
    absl::StrAppend(&result_.failure->what, " (", story_, ")");
    result_.trace_tail = world_.trace.Tail();
    return result_;
  }

 private:
  static constexpr int kFirstLoadCount = 30;
  static constexpr absl::Duration kPatience = absl::Seconds(90);
  static constexpr absl::Duration kStep = absl::Milliseconds(250);

  std::vector<NodeHost*> MakeHosts() {
    std::vector<NodeHost*> all;
    for (const NodeConfig& node : config_.nodes)
      all.push_back(&machines_.emplace_back(all.size(), node, &world_, rng_.Fork()));
    for (NodeHost& host : machines_) host.Connect(all);
    world_.network.set_options(config_.network);
    return all;
  }

  Truth& MakeTruth() {
    const size_t voter_count = config_.nodes[0].replica.peers.size();
    story_ = absl::StrCat(voter_count, " voters of ", hosts_.size(), " nodes");
    world_.checkers.push_back(
        std::make_unique<Truth>(&world_.scheduler, hosts_.size(), voter_count));
    return static_cast<Truth&>(*world_.checkers.back());
  }

  void Found() {
    for (NodeHost* const host : hosts_) host->Start();
    RunFor(kStep);
    Rest();
    accidents_.Load(0, kFirstLoadCount);
    for (const auto& row : rows_) row->Start();
  }

  // While the users go on and the links are still long, all debts must be paid. Then all nodes must
  // come to hold all that was acknowledged.
  void Recover() {
    const absl::Time begin = world_.scheduler.now();
    Await("a backlog stays", [this] { return accidents_.IsBacklogFetched(); });
    result_.converged_after_seconds = std::max(
        result_.converged_after_seconds, absl::ToDoubleSeconds(world_.scheduler.now() - begin));
    std::string refusal;
    const auto serves_all = [&] { return (refusal = Tour()).empty(); };
    if (!Await(serves_all)) Fail(refusal);

    users_.set_rest(true);
    world_.network.MendAll();
    Await("a call does not end", [this] { return users_.HaveEnded(users_.last_call()); });
    Rest();
    if (!HasFailed()) Tour();
  }

  // Returns a refusal, if there was one meanwhile.
  std::string Tour() {
    users_.TakeRefusal();
    for (size_t node = 0; node < hosts_.size(); ++node) {
      for (const auto& row : rows_) row->Tour(node);
    }
    Await([this, last = users_.last_call()] { return users_.HaveEnded(last); });
    return users_.TakeRefusal();
  }

  void Rest() {
    const auto is_at_rest = [this](NodeHost* host) {
      return host->is_up() && hosts_[0]->is_up() &&
             host->replica().CheckLevel(gossip::Level::kAll).ok() &&
             host->replica().heartbeat().progress.is_ready &&
             host->replica().tree().Root() == hosts_[0]->replica().tree().Root();
    };
    RunFor(kNewsTime);
    Await("the nodes do not agree", [&] { return std::ranges::all_of(hosts_, is_at_rest); });
    truth_.NoteRest();
    users_.promises().NoteRest();
  }

  // Returns whether `is_done` has come true in time.
  bool Await(absl::FunctionRef<bool()> is_done) {
    for (const absl::Time end = world_.scheduler.now() + kPatience;
         !HasFailed() && world_.scheduler.now() < end; RunFor(kStep)) {
      if (is_done()) return true;
    }
    return false;
  }

  void Await(const std::string& otherwise, absl::FunctionRef<bool()> is_done) {
    if (!Await(is_done)) Fail(otherwise);
  }

  void Fail(std::string what) {
    if (HasFailed()) return;
    for (NodeHost* const host : hosts_) what += DescribeNode(*host);
    world_.failures.Report("liveness", what);
  }

  void RunFor(absl::Duration time) {
    if (HasFailed()) return;
    world_.scheduler.RunUntil(world_.scheduler.now() + time, [this] { return HasFailed(); });
  }
  bool HasFailed() const { return world_.failures.first().has_value(); }

  base::Random rng_;
  const SimulationConfig config_;
  World world_;
  SimulationResult result_;
  std::string story_;  // What has happened so far, for a failure.
  std::deque<NodeHost> machines_;
  const std::vector<NodeHost*> hosts_;
  Truth& truth_;  // Among the world's checkers.
  Users users_;
  Accidents accidents_;
  const std::vector<std::unique_ptr<Row>> rows_;
};

}  // namespace
}  // namespace slipstream::sim::plain

namespace slipstream::sim {

SimulationResult RunPlain(uint64_t seed) { return plain::Run(seed).Play(); }

}  // namespace slipstream::sim
