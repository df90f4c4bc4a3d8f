#include "tests/sim/plain/accidents.h"

#include <algorithm>
#include <array>
#include <memory>

#include "absl/strings/str_cat.h"
#include "base/key_id.h"
#include "base/version.h"
#include "storage/io/memory_file_system.h"
#include "tests/sim/damage.h"
#include "tests/sim/plain/rows.h"

namespace slipstream::sim::plain {
namespace {

// Two of them do not fit into one message.
constexpr size_t kLoadValueBytes = 2100;
constexpr int kBacklogCount = 60;
constexpr absl::Duration kLoadPause = absl::Milliseconds(15);
// Of one way. A soft debt has the time for two round trips.
constexpr absl::Duration kLongLinkDelay = absl::Milliseconds(80);

}  // namespace

const Accidents::Kind& Accidents::KindOf(uint64_t number) {
  static constexpr std::array<Kind, 12> kKinds = {{
      {"a reboot", &Accidents::Reboot},
      {"a reboot without a link", &Accidents::RebootCutOff},
      {"a power cut", &Accidents::CutPower},
      {"a pause", &Accidents::Pause},
      {"a cut", &Accidents::CutLink},
      {"a link that fails twice", &Accidents::CutLinkTwice},
      {"a new disk", &Accidents::ReplaceDisk},
      {"a new disk without a link", &Accidents::ReplaceDiskCutOff},
      {"damage", &Accidents::Damage, true},
      {"read errors", &Accidents::FailReads},
      {"read errors on all disks", &Accidents::FailAllReads},
      {"a slow node", &Accidents::SlowDown},
  }};
  return kKinds[number % kKinds.size()];
}

void Accidents::Strike(const Kind& kind) {
  victim_ = rng_.Below(hosts_.size());
  hosts_[victim_]->Record("accident", 0, 0, kind.name);
  (this->*kind.strike)();
  hosts_[victim_]->Record("over", 0, 0, kind.name);
}

void Accidents::Reboot() {
  Hit(victim_, Harm::kNone);
  CrashVictim();
  StayAway();
  hosts_[victim_]->Start();
}

void Accidents::RebootCutOff() {
  Hit(victim_, Harm::kNone);
  CrashVictim();
  SetCut(Nodes().set(victim_));
  StayAway();
  hosts_[victim_]->Start();
  RunFor(Between(absl::Seconds(1), absl::Seconds(16)));
  SetCut({});
}

// The switch goes first, so that afterwards no node has everything.
void Accidents::CutPower() {
  for (NodeHost* const host : hosts_) Hit(host->index(), Harm::kNone);
  truth_.NoteAllCut();
  for (NodeHost* const host : hosts_) {
    for (NodeHost* const other : hosts_) world_.network.Cut(host->index(), other->index());
  }
  Load(victim_, kBacklogCount);
  Load((victim_ + 1) % hosts_.size(), kBacklogCount / 4);
  for (NodeHost* const host : hosts_) host->Crash(Death::kPowerLoss);
  SetCut({});
  RunFor(kNewsTime);
  const absl::Duration gap_max = rng_.OneIn(2) ? absl::Milliseconds(300) : absl::Seconds(6);
  const size_t first = rng_.Below(hosts_.size());
  for (size_t index = 0; index < hosts_.size(); ++index) {
    RunFor(gap_max * rng_.Fraction());
    hosts_[(first + index) % hosts_.size()]->Start();
  }
}

void Accidents::Pause() {
  Hit(victim_, Harm::kNone);
  const absl::Time end = world_.scheduler.now() + Between(kNewsTime * 1.5, 3 * kNewsTime);
  // Before all that waits for the end of the pause.
  world_.scheduler.At(end, [this] { truth_.NoteRunning(victim_, true); });
  hosts_[victim_]->PauseUntil(end);
  truth_.NoteRunning(victim_, false);
  Load(DrawUnstruck(), kBacklogCount);
  RunFor(end - world_.scheduler.now());
}

void Accidents::CutLink() {
  Nodes side = Nodes().set(victim_);
  if (hosts_.size() > 3 && rng_.OneIn(2)) side.set((victim_ + 1) % hosts_.size());
  for (size_t node = 0; node < hosts_.size(); ++node) {
    if (side[node]) Hit(node, Harm::kNone);
  }
  SetCut(side);
  if (rng_.OneIn(2)) Load(victim_, kBacklogCount);
  StayAway();
  SetCut({});
}

// The second cut comes in the middle of the backlog.
void Accidents::CutLinkTwice() {
  Hit(victim_, Harm::kNone);
  SetCut(Nodes().set(victim_));
  StayAway();
  SetCut({});
  RunFor(Between(absl::Seconds(1), absl::Seconds(6)));
  SetCut(Nodes().set(victim_));
  RunFor(Between(absl::Seconds(2), absl::Seconds(16)));
  SetCut({});
}

void Accidents::ReplaceDisk() {
  GiveNewDisk();
  StayAway();
  hosts_[victim_]->Start();
}

void Accidents::ReplaceDiskCutOff() {
  GiveNewDisk();
  SetCut(Nodes().set(victim_));
  StayAway();
  hosts_[victim_]->Start();
  RunFor(Between(absl::Seconds(3), absl::Seconds(16)));
  SetCut({});
}

void Accidents::Damage() {
  NodeHost& host = *hosts_[victim_];
  Hit(victim_, Harm::kBadDisk);
  if (rng_.OneIn(2)) {
    CrashVictim();
    StayAway();
  }
  FlipBits(host, 1 + rng_.Below(40), rng_);
  // Answers that are on their way count too.
  RunFor(kLoadPause);
  users_.promises().NoteLoss(victim_);
  host.Start();
  RunFor(Between(absl::ZeroDuration(), kNewsTime));
  host.ScrubAll();
}

void Accidents::FailReads() { FailReadsOf(Nodes().set(victim_)); }

void Accidents::FailAllReads() { FailReadsOf(truth_.all()); }

// The errors begin while the nodes run, or at some step of their start.
void Accidents::FailReadsOf(Nodes nodes) {
  std::vector<NodeHost*> struck;
  for (NodeHost* const host : hosts_) {
    if (nodes[host->index()]) struck.push_back(host);
  }
  const bool restarts = rng_.OneIn(2);
  for (NodeHost* const host : struck) Hit(host->index(), Harm::kBadDisk);
  if (restarts) {
    for (NodeHost* const host : struck) host->Crash(rng_.OneIn(2) ? Death::kKill : Death::kStop);
    truth_.unstruck().any() ? StayAway() : RunFor(kNewsTime);
  }
  for (NodeHost* const host : struck) {
    host->disk().InjectFault({.operation = storage::MemoryFileSystem::Operation::kRead,
                              .call = 1 + rng_.Below(restarts ? 40 : 1),
                              .lasting = true});
    host->Start();
  }
  RunFor(Between(absl::Seconds(1), 2 * kNewsTime));
  for (NodeHost* const host : struck) host->disk().ClearFaults();
}

// More is written at once than the queue of pushes holds.
void Accidents::SlowDown() {
  Hit(victim_, Harm::kSlow);
  const absl::Duration delay = Between(absl::Milliseconds(300), absl::Milliseconds(700));
  for (NodeHost* const other : hosts_) {
    world_.network.Clog(victim_, other->index(), delay);
    world_.network.Clog(other->index(), victim_, delay);
  }
  if (rng_.OneIn(2)) Load(victim_, kBacklogCount);
  StayAway();
  RunFor(kNewsTime);
  Hit(victim_, Harm::kSlow);
}

void Accidents::Hit(size_t node, Harm harm) {
  truth_.Strike(node, harm);
  for (NodeHost* const other : hosts_) {
    world_.network.Clog(node, other->index(), kLongLinkDelay);
    world_.network.Clog(other->index(), node, kLongLinkDelay);
  }
}

void Accidents::SetCut(Nodes side) {
  hosts_[victim_]->Record("cut", side.to_ulong(), 0);
  truth_.NoteCut(side);
  for (size_t from = 0; from < hosts_.size(); ++from) {
    for (size_t to = 0; to < hosts_.size(); ++to)
      side[from] == side[to] ? world_.network.Mend(from, to) : world_.network.Cut(from, to);
  }
}

void Accidents::CrashVictim() {
  hosts_[victim_]->Crash(std::array{Death::kStop, Death::kKill, Death::kPowerLoss}[rng_.Below(3)]);
}

void Accidents::GiveNewDisk() {
  Hit(victim_, Harm::kLostDisk);
  hosts_[victim_]->Crash(Death::kPowerLoss);
  hosts_[victim_]->ReplaceDisk(std::make_unique<storage::MemoryFileSystem>(), Replacement::kEmpty);
  // Answers that are on their way count too.
  RunFor(kLoadPause);
  users_.promises().NoteLoss(victim_);
}

void Accidents::StayAway() {
  Load(DrawUnstruck(), kBacklogCount);
  RunFor(Between(kNewsTime, 2 * kNewsTime));
}

void Accidents::Load(size_t node, int count) {
  for (; count > 0; --count) {
    const uint64_t number = users_.NextNumber();
    const std::string& key = backlog_.emplace_back(absl::StrCat(kLoadPrefix, number));
    users_.Write(node, {.call = Call::kPut, .keys = {key}}, number, [] {}, kLoadValueBytes);
    RunFor(kLoadPause);
  }
}

bool Accidents::IsBacklogFetched() {
  if (!std::ranges::all_of(hosts_, &NodeHost::is_up)) return false;
  for (; !backlog_.empty(); backlog_.pop_back()) {
    const auto version_at = [key_id = base::KeyIdOf(backlog_.back())](NodeHost* host) {
      return host->replica().store().VersionOf(key_id);
    };
    const base::Version version = version_at(hosts_[0]);
    if (!std::ranges::all_of(hosts_, [&](NodeHost* host) { return version_at(host) == version; }))
      return false;
  }
  return true;
}

size_t Accidents::DrawUnstruck() {
  size_t node = 0;
  do {
    node = rng_.Below(hosts_.size());
  } while (!truth_.unstruck()[node]);
  return node;
}

absl::Duration Accidents::Between(absl::Duration least, absl::Duration most) {
  return least + (most - least) * rng_.Fraction();
}

void Accidents::RunFor(absl::Duration time) {
  const auto has_failed = [this] { return world_.failures.first().has_value(); };
  if (!has_failed()) world_.scheduler.RunUntil(world_.scheduler.now() + time, has_failed);
}

}  // namespace slipstream::sim::plain
