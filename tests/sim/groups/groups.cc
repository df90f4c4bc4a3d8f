#include "tests/sim/groups/groups.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "gossip/groups/group_standing.h"
#include "gossip/marks/level.h"
#include "tests/sim/groups/group_port.h"
#include "tests/sim/node_host.h"
#include "tests/sim/simulation_config.h"
#include "tests/sim/world.h"

namespace slipstream::sim {
namespace {

// Not thread-safe.
class Groups {
 public:
  explicit Groups(uint64_t seed)
      : rng_(seed),
        world_(absl::FromUnixSeconds(1'800'000'000), rng_.Fork()),
        result_{.seed = seed},
        ports_(2 + rng_.Below(2)) {
    const SimulationConfig config = DrawConfig(seed, Kind::kShort, rng_);
    std::vector<NodeHost*> all;
    for (const NodeConfig& drawn : config.nodes) {
      NodeConfig node{.replica = drawn.replica};
      node.replica.storage.sync = storage::SyncPolicy::kAlways;
      node.replica.gossip_interval = absl::Seconds(1);
      all.push_back(&hosts_.emplace_back(all.size(), node, &world_, rng_.Fork()));
    }
    for (NodeHost& host : hosts_) host.Connect(all);
    // So news can overtake the writes that it tells of.
    world_.network.set_options({.tail = 0.2, .delay_tail_max = absl::Milliseconds(100)});
  }

  SimulationResult Run() {
    for (NodeHost& host : hosts_) Start(host.index());
    Count();
    Settle();
    for (; result_.fault_count < kAccidentCount && !HasFailed(); ++result_.fault_count) {
      Strike();
      Settle();
    }
    result_.node_count = hosts_.size();
    result_.trace_hash = world_.trace.hash();
    result_.failure = world_.failures.first();
    if (HasFailed()) result_.trace_tail = world_.trace.Tail();
    return result_;
  }

 private:
  static constexpr size_t kAccidentCount = 4;
  static constexpr size_t kNobody = SIZE_MAX;
  static constexpr absl::Duration kClientPause = absl::Milliseconds(40);
  static constexpr absl::Duration kClientTimeout = absl::Seconds(4);

  void Strike() {
    const size_t active = served_by_;
    const size_t standby = (active + 1 + rng_.Below(ports_.size() - 1)) % ports_.size();
    const uint64_t kind = rng_.Below(9);
    hosts_[active].Record("accident", kind, standby);
    if (kind == 0) return Stop(active);
    if (kind == 1) return FailOver(rng_.OneIn(2) ? active : standby);
    if (kind == 2) return SlowDisk(active);
    if (kind == 3) return Kill(active);
    if (kind == 4) return Freeze(active);
    if (kind == 5) return CutOff(active);
    keeper_ = active;
    if (kind == 6) return CutOff(standby);
    if (kind == 7) return rng_.OneIn(2) ? Kill(standby) : Stop(standby);
    CutLink(active, standby);
    RunFor(3 * kDownAfter);
    world_.network.MendAll();
  }

  void Stop(size_t node) {
    bool has_resigned = false;
    ports_[node]->group().Resign();
    ports_[node]->group().WhenSettled([&has_resigned] { has_resigned = true; });
    Await("settles", "it does not stop", absl::Seconds(5), [&] { return has_resigned; });
    if (HasFailed()) return;
    hosts_[node].Crash(Death::kStop);
    AwaitOtherThan(node, absl::Seconds(1) + kClientTimeout);
    Start(node);
  }

  void FailOver(size_t asked) {
    if (const absl::Status status = ports_[asked]->group().AskForHandover(""); !status.ok())
      return world_.failures.Report("settles", status.ToString());
    AwaitOtherThan(served_by_, absl::Seconds(3));
  }

  void SlowDisk(size_t node) {
    ports_[node]->conditions().push_back({gossip::Condition::Kind::kDiskSlow});
    AwaitOtherThan(node, absl::Seconds(3));
    ports_[node]->conditions().clear();
  }

  void Kill(size_t node) {
    may_lose_ = node == served_by_;
    hosts_[node].Crash(rng_.OneIn(2) ? Death::kKill : Death::kPowerLoss);
    if (rng_.OneIn(3)) {
      RunFor(kDownAfter * rng_.Fraction());
    } else {
      AwaitOtherThan(node, 2 * kDownAfter + kClientTimeout);
    }
    Start(node);
  }

  void Freeze(size_t node) {
    may_lose_ = true;
    const absl::Duration length = kDownAfter * (0.3 + 3 * rng_.Fraction());
    hosts_[node].PauseUntil(world_.scheduler.now() + length);
    RunFor(length);
  }

  void CutOff(size_t node) {
    may_have_two_ = true;
    may_lose_ = node == served_by_;
    cut_off_ = node;
    for (NodeHost& other : hosts_) CutLink(node, other.index());
    AwaitOtherThan(node, 2 * kDownAfter + kClientTimeout);
    keeper_ = served_by_;
    for (int round = 0; round < 4; ++round) {
      ports_[node]->Send("SET stray 1", [](const std::string&) {});
      RunFor(kDownAfter);
    }
    world_.network.MendAll();
    cut_off_ = kNobody;
  }

  void CutLink(size_t one, size_t other) {
    world_.network.Cut(one, other);
    world_.network.Cut(other, one);
  }

  void Start(size_t node) {
    hosts_[node].Start();
    if (node >= ports_.size() || !hosts_[node].is_up()) return;
    ports_[node] = lives_.emplace_back(std::make_shared<GroupPort>(&hosts_[node], &world_)).get();
    ports_[node]->Start();
  }

  void Settle() {
    const auto is_calm = [this] {
      const auto is_ready = [](NodeHost& host) {
        return host.replica().CheckLevel(gossip::Level::kAll).ok() &&
               host.replica().view()->awaited.empty();
      };
      return CountOpenDoors() == 1 && std::all_of(hosts_.begin(), hosts_.end(), is_ready) &&
             served_by_ != kNobody && ports_[served_by_]->group().door() == gossip::Door::kOpen &&
             world_.scheduler.now() - served_at_ < absl::Milliseconds(100);
    };
    for (int round = 0; round < 2; ++round) {
      RunFor(kDownAfter);
      Await("settles", absl::StrCat("after accident ", result_.fault_count), absl::Seconds(30),
            is_calm);
    }
    may_lose_ = may_have_two_ = false;
    keeper_ = kNobody;
  }

  // The client stays with a node while that serves it, and otherwise asks any member.
  void Count() {
    const uint64_t call = ++call_count_;
    const auto go_on = [this, call](bool is_served) {
      if (call != call_count_) return;
      ++call_count_;
      if (!is_served) target_ = AskSentinel();
      world_.scheduler.After(kClientPause * rng_.Fraction(), [this] { Count(); });
    };
    if (!CanReach(target_)) return go_on(false);
    world_.scheduler.After(kClientTimeout, [go_on] { go_on(false); });
    ports_[target_]->Send("INCR count", [this, go_on, call, node = target_](const auto& reply) {
      uint64_t count = 0;
      const bool is_served = !reply.empty() && absl::SimpleAtoi(reply.substr(1), &count);
      if (is_served && call == call_count_) NoteServed(node, count);
      go_on(is_served);
    });
  }

  bool CanReach(size_t node) const {
    return node != kNobody && node != cut_off_ && hosts_[node].is_up();
  }

  size_t AskSentinel() {
    NodeHost& asked = hosts_[rng_.Below(hosts_.size())];
    if (!CanReach(asked.index())) return kNobody;
    const std::vector<gossip::GroupStanding> all = asked.group_news().List(asked.Uptime());
    const gossip::GroupStanding* const active = FindActive(all, "site");
    return active == nullptr ? kNobody : active->port;
  }

  void NoteServed(size_t node, uint64_t count) {
    if (count <= count_ && !may_lose_)
      world_.failures.Report("handover", absl::StrCat("node ", node, " gives ", count, " again"));
    if (keeper_ != kNobody && node != keeper_)
      world_.failures.Report("stays", absl::StrCat("node ", node, " has taken the client"));
    ++result_.operation_count;
    count_ = count;
    served_by_ = node;
    served_at_ = world_.scheduler.now();
  }

  size_t CountOpenDoors() {
    size_t count = 0;
    for (size_t node = 0; node < ports_.size(); ++node)
      count += hosts_[node].is_up() && ports_[node]->group().door() == gossip::Door::kOpen ? 1 : 0;
    return count;
  }

  void AwaitOtherThan(size_t node, absl::Duration time_max) {
    Await("settles", absl::StrCat("nobody follows node ", node), time_max,
          [this, node] { return served_by_ != node; });
  }

  void Await(absl::string_view invariant, const std::string& what, absl::Duration time_max,
             absl::FunctionRef<bool()> is_over) {
    RunUntil(time_max, is_over);
    if (!HasFailed() && !is_over()) world_.failures.Report(invariant, what);
  }

  void RunFor(absl::Duration time) {
    RunUntil(time, [] { return false; });
  }

  void RunUntil(absl::Duration time_max, absl::FunctionRef<bool()> is_over) {
    if (HasFailed()) return;
    world_.scheduler.RunUntil(world_.scheduler.now() + time_max, [&] {
      if (!may_have_two_ && CountOpenDoors() > 1)
        world_.failures.Report("one active", "two nodes serve");
      return HasFailed() || is_over();
    });
  }

  bool HasFailed() const { return world_.failures.first().has_value(); }

  base::Random rng_;
  World world_;
  SimulationResult result_;
  std::vector<std::shared_ptr<GroupPort>> lives_;
  std::deque<NodeHost> hosts_;
  std::vector<GroupPort*> ports_;  // Of the first nodes, in their latest lives.

  // What the present accident allows. The first election may be a race.
  bool may_lose_ = true;
  bool may_have_two_ = true;
  size_t keeper_ = kNobody;  // The node that must go on serving the client.
  size_t cut_off_ = kNobody;

  // Of the client.
  size_t target_ = kNobody;
  uint64_t call_count_ = 0;
  uint64_t count_ = 0;
  size_t served_by_ = kNobody;
  absl::Time served_at_;
};

}  // namespace

SimulationResult RunGroups(uint64_t seed) { return Groups(seed).Run(); }

}  // namespace slipstream::sim
