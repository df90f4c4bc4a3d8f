#include "tests/model/members/random_run.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>

#include "base/random.h"
#include "tests/model/members/cluster.h"
#include "tests/model/members/epoch.h"
#include "tests/model/members/fault.h"
#include "tests/model/members/floor.h"
#include "tests/model/members/gossip.h"
#include "tests/model/members/heal.h"
#include "tests/model/members/property.h"
#include "tests/model/members/record.h"
#include "tests/model/members/repair.h"
#include "tests/model/members/state.h"
#include "tests/model/members/watch.h"

namespace slipstream::model::members {
namespace {

constexpr int kEventsBeforeFoundingMax = 30;
constexpr int kEventCount = 200;
constexpr int kSkewMax = 4;
// Proposals that go step by step draw a round below this. Whole ones have it, and beat them.
constexpr int kWholeRound = 4;
// A run stresses one theme: everything, old disks, changes of members, or Paxos.
constexpr int kThemeCount = 4;

// Not thread-safe; owned by RunByChance().
class RandomRun {
 public:
  RandomRun(Cluster* cluster, uint64_t seed) : cluster_(*cluster), rng_(seed) {}

  void Run() {
    constexpr int kVoterCounts[] = {2, 3, 3, 3, 4, 5};
    const int voter_count = kVoterCounts[Below(std::size(kVoterCounts))];
    const int host_count = std::clamp(voter_count + Below(2), 3, kHostsMax);
    const int founder_count = rng_.OneIn(3) ? host_count : voter_count;
    Start(cluster_, {.host_count = host_count, .founder_count = founder_count});
    for (Host host = 0; host < host_count; ++host) SkewClock(host);
    DrawWeights();

    DoEvents(Below(kEventsBeforeFoundingMax));
    Found(cluster_, voter_count);
    const int events_before_damage = rng_.OneIn(8) ? Below(kEventCount) : kEventCount;
    DoEvents(events_before_damage);
    if (events_before_damage < kEventCount && !cluster_.violation.has_value() &&
        IsChangeComplete(cluster_)) {
      DamageAllVoters(cluster_, rng_.Next());
    }
    DoEvents(kEventCount - events_before_damage);
    Heal(cluster_);
  }

 private:
  struct Event {
    void (RandomRun::*happen)(Link link);
    std::array<int, kThemeCount> weights;
  };

  // Takes the weights of one theme, leaves a fifth of them out, and scales the rest.
  void DrawWeights() {
    const int theme = Below(kThemeCount);
    int sum = 0;
    for (size_t index = 0; index < std::size(kEvents); ++index) {
      if (index == 0 || !rng_.OneIn(5)) sum += kEvents[index].weights[theme] << Below(3);
      weight_sums_[index] = sum;
    }
  }

  void DoEvents(int count) {
    for (; count > 0 && !cluster_.violation.has_value(); --count) {
      const auto drawn =
          std::upper_bound(weight_sums_.begin(), weight_sums_.end(), Below(weight_sums_.back()));
      const Host host = AnyHost();
      const Host peer = (host + 1 + Below(cluster_.host_count - 1)) % cluster_.host_count;
      (this->*kEvents[drawn - weight_sums_.begin()].happen)({.host = host, .peer = peer});
      CheckAlways(cluster_);
    }
  }

  void WriteOne(Link link) {
    if (cluster_.writes.size() == kWritesMax) return;
    Write write{.key = Below(kKeyCount), .deletes = Below(5) < 2};
    if (!write.deletes && rng_.OneIn(3))
      write.expiry = cluster_.WallClock(link.host) + 1 + Below(5);
    Sign(cluster_, link.host, write);
  }

  void DeliverOne(Link) {
    const int count = cluster_.messages.size();
    if (count == 0) return;
    const int age = Below(rng_.OneIn(2) ? count : std::min(count, 4));
    Deliver(cluster_, cluster_.messages[count - 1 - age]);
  }

  // What a node has written reaches some of those on its side.
  void Spread(Link link) {
    if (cluster_.nodes[link.host].waits.empty()) return;
    for (link.peer = 0; link.peer < cluster_.host_count; ++link.peer) {
      if (link.peer == link.host || !IsUp(link) || rng_.OneIn(4)) continue;
      RepairAtOnce(cluster_, {.host = link.peer, .peer = link.host});
      HearOne(link);
    }
  }

  void HearOne(Link link) {
    if (!IsUp(link)) return;
    Hear(cluster_, link);
    EndWaits(cluster_, link.host);
  }

  void HearEverybody(Link) { HearAll(cluster_); }

  void RepairInSteps(Link link) {
    if (IsUp(link)) BeginRepair(cluster_, link);
    for (int steps = Below(5); steps > 0; --steps) StepRepair(cluster_, link.host);
  }

  void RepairOne(Link link) {
    if (IsUp(link)) RepairAtOnce(cluster_, link);
  }

  void RepairMost(Link link) {
    for (const Link present : PresentLinks(cluster_, link.host)) {
      if (!rng_.OneIn(8)) RepairAtOnce(cluster_, present);
    }
  }

  void AuditOne(Link link) {
    if (!IsUp(link)) return;
    const size_t first = cluster_.messages.size();
    Audit(cluster_, link);
    for (size_t index = first; index < cluster_.messages.size(); ++index) {
      if (rng_.OneIn(2)) Deliver(cluster_, cluster_.messages[index]);
    }
  }

  void RaiseFloor(Link link) {
    Review(cluster_, link.host);
    ComputeFloor(cluster_, link.host);
  }

  void CollectSome(Link link) {
    for (int key = 0; key < kKeyCount; ++key) {
      if (!rng_.OneIn(4)) Collect(cluster_, link.host, key);
    }
  }

  void CompactOne(Link link) {
    const size_t segment_count = cluster_.nodes[link.host].log.size();
    if (segment_count > 0) Compact(cluster_, link.host, rng_.Below(segment_count));
  }

  // A time that is long enough for the floor to rise, at some nodes.
  void Calm(Link link) {
    if (cluster_.latest().Has(link.host)) Admit({.host = link.peer, .peer = link.host});
    for (int round = 0; round < 2; ++round) RepairAll(cluster_, AnyHost());
    HearAll(cluster_);
    for (Host host = 0; host < cluster_.host_count; ++host) {
      if (rng_.OneIn(2)) RaiseFloor({.host = host});
      if (rng_.OneIn(2)) CollectSome({.host = host});
    }
  }

  void Watch(Link link) { ResumeWatch(cluster_, link.host); }
  void Tick(Link) { cluster_.time += 1 + Below(8); }

  void Partition(Link link) {
    cluster_.away.reset();
    if (rng_.OneIn(3)) return;
    cluster_.away.set(link.host).set(link.peer, rng_.OneIn(4));
  }

  void RestartOne(Link link) {
    if (!MayRestart()) return;
    Restart(cluster_, link.host);
    if (rng_.OneIn(2)) ReadLog(cluster_, link.host);
    SkewClock(link.host);
  }

  void Copy(Link link) {
    CopyDirectory(cluster_, link.host);
    TakeSnapshot(cluster_, link.peer);
  }

  void LoseData(Link link) {
    if (!MayRestart()) return;
    Lose(cluster_, link.host,
         {.kind = static_cast<Loss::Kind>(Below(4)),
          .snapshot_of = AnyHost(),
          .damaged_segment = rng_.Next()});
    SkewClock(link.host);
  }

  void BeginProposal(Link link) {
    Propose(cluster_, link.host,
            {.kind = AnyChange(), .whom = AnyHost(), .round = Below(kWholeRound)});
  }

  void AskOne(Link link) { StepProposal(cluster_, {.host = link.host, .peer = AnyHost()}); }

  void ChangeMembers(Link link) {
    ProposeToAll(cluster_, link.host,
                 {.kind = AnyChange(), .whom = link.peer, .round = kWholeRound});
  }

  void Admit(Link link) {
    ProposeToAll(cluster_, link.host, {.whom = link.peer, .round = kWholeRound});
  }

  int Below(int bound) { return rng_.Below(bound); }
  Host AnyHost() { return Below(cluster_.host_count); }
  Change::Kind AnyChange() { return static_cast<Change::Kind>(Below(3)); }
  bool IsUp(Link link) const { return cluster_.away[link.host] == cluster_.away[link.peer]; }
  // Keeps an actor for each host, which DamageAllVoters() may need.
  bool MayRestart() const { return cluster_.actor_count + 1 + kHostsMax < kActorsMax; }
  void SkewClock(Host host) {
    cluster_.nodes[host].clock_skew = Below(2 * kSkewMax + 1) - kSkewMax;
  }

  // The first is in every run.
  static constexpr Event kEvents[] = {
      {&RandomRun::WriteOne, {4, 4, 4, 1}},      {&RandomRun::DeliverOne, {5, 2, 3, 1}},
      {&RandomRun::Spread, {2, 0, 2, 1}},        {&RandomRun::HearOne, {4, 4, 4, 2}},
      {&RandomRun::HearEverybody, {2, 1, 1, 0}}, {&RandomRun::RepairInSteps, {8, 8, 4, 2}},
      {&RandomRun::RepairOne, {4, 4, 8, 6}},     {&RandomRun::RepairMost, {2, 0, 0, 0}},
      {&RandomRun::AuditOne, {2, 3, 1, 0}},      {&RandomRun::RaiseFloor, {4, 4, 4, 0}},
      {&RandomRun::CollectSome, {4, 4, 2, 0}},   {&RandomRun::CompactOne, {2, 2, 0, 0}},
      {&RandomRun::Calm, {3, 2, 1, 1}},          {&RandomRun::Watch, {1, 1, 0, 0}},
      {&RandomRun::Tick, {2, 1, 1, 0}},          {&RandomRun::Partition, {2, 1, 2, 1}},
      {&RandomRun::RestartOne, {1, 1, 1, 0}},    {&RandomRun::Copy, {1, 2, 0, 1}},
      {&RandomRun::LoseData, {2, 3, 1, 2}},      {&RandomRun::BeginProposal, {2, 0, 0, 4}},
      {&RandomRun::AskOne, {8, 0, 0, 24}},       {&RandomRun::ChangeMembers, {1, 0, 3, 1}},
      {&RandomRun::Admit, {2, 1, 2, 1}},
  };

  Cluster& cluster_;
  base::Random rng_;
  std::array<int, std::size(kEvents)> weight_sums_{};
};

}  // namespace

void RunByChance(Cluster& cluster, uint64_t seed) { RandomRun(&cluster, seed).Run(); }

}  // namespace slipstream::model::members
