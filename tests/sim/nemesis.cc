#include "tests/sim/nemesis.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "storage/io/memory_file_system.h"
#include "tests/sim/node_clock.h"

namespace slipstream::sim {
namespace {

constexpr absl::Duration kClogDelayMax = absl::Seconds(2);
constexpr absl::Duration kThawTime = absl::Milliseconds(500);
// A disk's fault strikes one of its next calls.
constexpr uint64_t kDiskCallsMax = 6;
// One restart in so many finds the clock in 1970.
constexpr uint64_t kLossPeriod = 5;
// One fault in so many is not aimed at the leader.
constexpr uint64_t kBystanderPeriod = 3;

// Returns a copy of the host's disk, of one moment and without the writes that are under way.
std::unique_ptr<storage::MemoryFileSystem> DurablePartOf(NodeHost& host) {
  std::unique_ptr<storage::MemoryFileSystem> copy = host.disk().Clone();
  copy->CrashKeeping([](size_t) { return false; });
  return copy;
}

}  // namespace

Nemesis::Nemesis(const NemesisConfig& config, std::vector<NodeHost*> hosts, World* world,
                 base::Random rng)
    : config_(config), hosts_(std::move(hosts)), world_(world), rng_(rng) {}

void Nemesis::Heal() {
  is_over_ = true;
  world_->network.MendAll();
  for (NodeHost* const host : hosts_) {
    if (clones_.contains(host)) Empty(*host);
    host->disk().ClearFaults();
    host->ResumeDisk();
    host->PauseUntil(absl::InfinitePast());
    SetRight(*host);
    host->Start();
    host->SetPeers(host->endpoints());
  }
}

void Nemesis::ScheduleNext() {
  world_->scheduler.After(config_.gap_max * rng_.Fraction(), [this] {
    if (is_over_) return;
    Strike();
    ScheduleNext();
  });
}

void Nemesis::Strike() {
  ++fault_count_;
  NodeHost& host = *hosts_[DrawVictim()];
  const size_t from = DrawVictim();
  const size_t to = (from + 1 + rng_.Below(hosts_.size() - 1)) % hosts_.size();
  const absl::Duration duration = config_.duration_max * rng_.Fraction();
  const std::pair<uint64_t, std::function<void()>> faults[] = {
      {config_.weights.power_loss, [&] { Crash(host, Death::kPowerLoss); }},
      {config_.weights.kill, [&] { Crash(host, Death::kKill); }},
      {config_.weights.stop, [&] { Crash(host, Death::kStop); }},
      {config_.weights.pause, [&] { host.PauseUntil(world_->scheduler.now() + duration); }},
      {config_.weights.isolation, [&] { Isolate(from, duration); }},
      {config_.weights.one_way_cut, [&] { Cut(from, to, duration); }},
      {config_.weights.partial_partition,
       [&] {
         Cut(from, to, duration);
         Cut(to, from, duration);
       }},
      {config_.weights.clog, [&] { Clog(from, to, duration); }},
      {config_.weights.disk_failure, [&] { FailDisk(host, duration); }},
      {config_.weights.peer_change, [&] { ChangePeers(duration); }},
      {config_.weights.emptied_disk, [&] { Empty(host); }},
      {config_.weights.old_copy, [&] { CopyAndPutBack(host, duration); }},
      {config_.weights.clone, [&] { Clone(*hosts_[from], *hosts_[to], duration); }},
      {config_.weights.clock_jump, [&] { JumpClock(host, duration); }},
      {config_.weights.freeze, [&] { Freeze(host, duration); }},
      {config_.weights.disk_hang, [&] { HangDisk(host, duration); }},
  };
  uint64_t weight_sum = 0;
  for (const auto& [weight, strike] : faults) weight_sum += weight;
  uint64_t drawn = rng_.Below(weight_sum);
  for (const auto& [weight, strike] : faults) {
    if (drawn < weight) {
      strike();
      return;
    }
    drawn -= weight;
  }
}

size_t Nemesis::DrawVictim() {
  if (config_.aims_at_leader && !rng_.OneIn(kBystanderPeriod)) {
    const NodeHost* const leader = *std::max_element(
        hosts_.begin(), hosts_.end(),
        [](const NodeHost* left, const NodeHost* right) { return left->term() < right->term(); });
    if (leader->term() != 0) return leader->index();
  }
  return rng_.Below(hosts_.size());
}

void Nemesis::Crash(NodeHost& host, Death death) {
  host.Crash(death);
  // Often at once: the peers then do not even notice.
  const absl::Duration away =
      rng_.OneIn(2) ? absl::Milliseconds(10) : config_.duration_max * rng_.Fraction();
  world_->scheduler.After(away, [this, &host] { Restart(host); });
}

void Nemesis::Restart(NodeHost& host) {
  if (is_over_ || host.is_up()) return;
  SetClock(host);
  host.Start();
}

void Nemesis::Empty(NodeHost& host) {
  Crash(host, Death::kKill);
  host.ReplaceDisk(std::make_unique<storage::MemoryFileSystem>(), Replacement::kEmpty);
  // Its copy would bring back what a round has taken for lost, which marks do not survive.
  copies_.erase(&host);
  clones_.erase(&host);
}

void Nemesis::CopyAndPutBack(NodeHost& host, absl::Duration duration) {
  copies_[&host] = DurablePartOf(host);
  world_->scheduler.After(duration, [this, &host] {
    auto copy = copies_.extract(&host);
    if (is_over_ || copy.empty()) return;
    Crash(host, Death::kKill);
    host.ReplaceDisk(std::move(copy.mapped()), Replacement::kOldCopy);
  });
}

void Nemesis::Clone(NodeHost& source, NodeHost& target, absl::Duration duration) {
  Crash(target, Death::kKill);
  target.ReplaceDisk(DurablePartOf(source), Replacement::kClone);
  copies_.erase(&target);
  clones_.insert(&target);
  world_->scheduler.After(duration, [this, &target] {
    if (clones_.contains(&target)) Empty(target);
  });
}

void Nemesis::JumpClock(NodeHost& host, absl::Duration duration) {
  SetRight(host);
  lost_[&host] = config_.clock_step_max * (2 * rng_.Fraction() - 1);
  host.clock().Step(-lost_[&host]);
  world_->scheduler.After(duration, [this, &host] { SetRight(host); });
}

// Before a start: steps the clock a little, or loses it, or sets one right that was lost.
void Nemesis::SetClock(NodeHost& host) {
  SetRight(host);
  const absl::Duration step = config_.clock_step_max * (2 * rng_.Fraction() - 1);
  NodeClock& clock = host.clock();
  if (rng_.OneIn(3) && absl::AbsDuration(clock.offset() + step) <= config_.clock_offset_max) {
    clock.Step(step);
  }
  if (!config_.loses_clocks || !rng_.OneIn(kLossPeriod)) return;
  lost_[&host] = host.Now() - absl::UnixEpoch();
  clock.Step(-lost_[&host]);
}

void Nemesis::SetRight(NodeHost& host) {
  const auto lost = lost_.find(&host);
  if (lost == lost_.end()) return;
  host.clock().Step(lost->second);
  lost_.erase(lost);
}

void Nemesis::Isolate(size_t node, absl::Duration duration) {
  for (size_t other = 0; other < hosts_.size(); ++other) {
    if (other == node) continue;
    Cut(node, other, duration);
    Cut(other, node, duration);
  }
}

void Nemesis::Freeze(NodeHost& host, absl::Duration duration) {
  host.PauseUntil(world_->scheduler.now() + duration);
  Isolate(host.index(), duration + kThawTime);
}

void Nemesis::Cut(size_t from, size_t to, absl::Duration duration) {
  world_->network.Cut(from, to);
  world_->scheduler.After(duration, [this, from, to] { world_->network.Mend(from, to); });
}

void Nemesis::Clog(size_t from, size_t to, absl::Duration duration) {
  world_->network.Clog(from, to, kClogDelayMax * rng_.Fraction());
  world_->scheduler.After(
      duration, [this, from, to] { world_->network.Clog(from, to, absl::ZeroDuration()); });
}

void Nemesis::FailDisk(NodeHost& host, absl::Duration duration) {
  using Operation = storage::MemoryFileSystem::Operation;
  host.disk().InjectFault({.operation = rng_.OneIn(4) ? Operation::kWrite : Operation::kSyncData,
                           .call = 1 + rng_.Below(kDiskCallsMax)});
  // A disk that fails often takes the machine down soon after: what a failed sync has left in
  // memory only is gone then.
  if (!rng_.OneIn(2)) return;
  world_->scheduler.After(duration, [this, &host] {
    if (!is_over_ && host.is_up()) Crash(host, Death::kPowerLoss);
  });
}

void Nemesis::HangDisk(NodeHost& host, absl::Duration duration) {
  host.HangDisk();
  // Some hangs last until the node has noticed them.
  if (rng_.OneIn(3)) duration += node::DiskWatch::kHangTime;
  world_->scheduler.After(duration, [this, &host] {
    if (!is_over_) host.ResumeDisk();
  });
}

// Nodes that agree on fewer members are another cluster, with other majorities, and so is one that
// is alone. So it is always the same node that disagrees, and it keeps a peer.
void Nemesis::ChangePeers(absl::Duration duration) {
  NodeHost& host = *hosts_[0];
  const std::string& kept = host.endpoints()[1 + rng_.Below(hosts_.size() - 1)];
  std::vector<std::string> peers;
  for (const std::string& endpoint : host.endpoints()) {
    if (endpoint != kept && rng_.OneIn(2)) continue;
    peers.push_back(endpoint);
    std::swap(peers.back(), peers[rng_.Below(peers.size())]);
  }
  host.SetPeers(peers);
  // Often at once: replies to calls from before then find their peer there again.
  world_->scheduler.After(rng_.OneIn(3) ? absl::ZeroDuration() : duration,
                          [&host] { host.SetPeers(host.endpoints()); });
}

}  // namespace slipstream::sim
