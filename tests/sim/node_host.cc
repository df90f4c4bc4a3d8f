#include "tests/sim/node_host.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "gossip/marks/window.h"
#include "node/files/members_file.h"
#include "node/messages/peer_messages.h"
#include "node/store/scope.h"
#include "storage/engine.h"
#include "storage/io/shared_thread.h"
#include "storage/options.h"
#include "tests/sim/checkers/dump.h"
#include "tests/sim/trace.h"

namespace slipstream::sim {
namespace {

constexpr char kDirectory[] = "data";
constexpr absl::Duration kBackgroundInterval = absl::Milliseconds(100);
// Steps of maintenance in a row; a checkpoint takes several.
constexpr uint64_t kMaintenanceStepsMax = 12;
constexpr absl::Duration kPumpDelayMax = absl::Milliseconds(2);
constexpr absl::Duration kRestartDelay = absl::Milliseconds(300);

}  // namespace

NodeHost::NodeHost(size_t index, const NodeConfig& config, World* world, base::Random rng)
    : index_(index),
      options_(config.replica),
      flush_delay_max_(config.flush_delay_max),
      scrubs_(config.scrubs),
      read_time_(config.read_time),
      step_time_(config.step_time),
      world_(world),
      rng_(rng),
      replica_rng_(rng_.Fork()),
      clock_(world->scheduler.now(), config.clock_offset, config.clock_drift),
      disk_(std::make_unique<storage::MemoryFileSystem>()) {
  disk_->set_write_queue_depth(1 + index % 2);
  storage::EnforceSharedThreads();
}

void NodeHost::Start() {
  if (is_up() || !is_plugged_in_) return;
  ++life_;
  auto replica = node::Replica::Open(disk_.get(), kDirectory, options_, &replica_rng_);
  if (!replica.ok()) {
    // The disk fails still, as it was told to: the operator tries again.
    if (absl::IsUnavailable(replica.status())) {
      disk_->Kill();
      Later(kRestartDelay, [this] { Start(); });
      return;
    }
    world_->failures.Report(
        "P8 recovery",
        absl::StrCat("node ", index_, " does not open: ", replica.status().ToString()));
    return;
  }
  replica_ = *std::move(replica);
  Record("start", life_, static_cast<uint64_t>(replica_->engine().actor()));
  clock_.ForgetLead();
  early_dropping_ = {};
  group_news_ = std::make_unique<gossip::GroupNews>();
  replica_->NoteListening(endpoint());
  world_->Tell(&Checker::OnStarted, index_, *replica_);
  WatchDisk();
  RunBackground();
  if (is_up()) Pump();
}

void NodeHost::Crash(Death death) {
  if (!is_up()) return;
  Record("crash", life_, static_cast<uint64_t>(death));
  world_->Tell(&Checker::OnCrashed, index_);
  if (replica_->store().members().saved()->reopening == node::Reopening::kStartOver)
    world_->Tell(&Checker::OnReplaced, index_, Replacement::kEmpty);
  ++life_;
  watchers_.clear();
  hang_.Forget();
  // On a disk that fails, a stop is a kill.
  if (death == Death::kStop) replica_->Close().IgnoreError();
  replica_.reset();
  is_woken_ = false;
  timer_ = absl::InfiniteFuture();
  calls_.clear();
  lanes_.clear();
  fetched_.clear();
  contacts_.clear();
  epoch_ = ready_in_ = term_ = 0;
  waiting_.clear();
  flush_is_scheduled_ = false;
  paused_until_ = absl::InfinitePast();
  busy_until_ = absl::InfinitePast();
  if (death == Death::kPowerLoss) {
    disk_->Crash(&rng_);
  } else {
    disk_->Kill();
  }
}

void NodeHost::ReplaceDisk(std::unique_ptr<storage::MemoryFileSystem> disk,
                           Replacement replacement) {
  SLIP_CHECK(!is_up());
  Record("other disk", life_, static_cast<uint64_t>(replacement));
  former_disks_.push_back(std::exchange(disk_, std::move(disk)));
  disk_->set_write_queue_depth(1 + index_ % 2);
  world_->Tell(&Checker::OnReplaced, index_, replacement);
}

base::Version NodeHost::VersionAfterPowerLoss(const base::KeyId& key_id) const {
  const std::unique_ptr<storage::MemoryFileSystem> copy = disk_->Clone();
  copy->CrashKeeping([](size_t) { return false; });
  base::Random rng(0);
  const auto replica = node::Replica::Open(copy.get(), kDirectory, options_, &rng);
  return replica.ok() ? VersionsOf((*replica)->engine())[key_id] : base::Version{};
}

void NodeHost::SetPeers(const std::vector<std::string>& endpoints) {
  if (!is_up()) return;
  Record("peers", life_, endpoints.size());
  replica_->SetPeers(endpoints, ForwardNow());
  Later(absl::ZeroDuration(), [this] { Pump(); });
}

void NodeHost::Admit(const gossip::Token& token, gossip::Level level, absl::Duration timeout,
                     std::function<void(const absl::Status&)> then) {
  if (replica_->Admits(token, level)) return then(absl::OkStatus());
  replica_->Admit(token, level, timeout,
                  [this, then = std::move(then)](const absl::Status& status) {
                    Soon([then, status] { then(status); });
                  });
  Wake();
}

void NodeHost::Wake() {
  if (!replica_->has_outgoing() || std::exchange(is_woken_, true)) return;
  Soon([this] {
    is_woken_ = false;
    Pump();
  });
}

void NodeHost::Glance() {
  if (is_up() && replica_->engine().status().ok())
    world_->Tell(&Checker::OnGlance, index_, *replica_);
}

void NodeHost::Later(absl::Duration delay, Action action) {
  world_->scheduler.After(delay, [this, life = life_, action = std::move(action)]() mutable {
    RunUnpaused(life, std::move(action));
  });
}

void NodeHost::Soon(Action action) { Later(kPumpDelayMax * rng_.Fraction(), std::move(action)); }

void NodeHost::RunUnpaused(uint64_t life, Action action) {
  if (life != life_) return;
  if (paused_until_ <= world_->scheduler.now()) {
    action();
    return;
  }
  world_->scheduler.At(paused_until_,
                       [this, life, action = std::move(action)] { RunUnpaused(life, action); });
}

void NodeHost::WhenDurable(storage::Lsn lsn, Action action) {
  if (lsn <= replica_->engine().durable_lsn()) {
    action();
    return;
  }
  waiting_.emplace(lsn, std::move(action));
  ScheduleFlush();
}

absl::Duration NodeHost::TimeToDo(absl::FunctionRef<void()> work) {
  using Operation = storage::MemoryFileSystem::Operation;
  const uint64_t reads_before = disk_->call_count(Operation::kRead);
  work();
  const uint64_t read_count = disk_->call_count(Operation::kRead) - reads_before;
  const absl::Time now = world_->scheduler.now();
  busy_until_ = std::max(busy_until_, now) + step_time_ + read_time_ * read_count;
  return busy_until_ - now;
}

bool NodeHost::HangsIn(absl::FunctionRef<void()> work) {
  constexpr auto kSync = storage::MemoryFileSystem::Operation::kSyncData;
  const uint64_t syncs_before = disk_->call_count(kSync);
  work();
  if (!hang_.is_on() || disk_->call_count(kSync) == syncs_before) return false;
  hang_.NoteSync(&replica_->store().disk());
  return true;
}

void NodeHost::ResumeDisk() {
  for (Action& action : hang_.End()) Later(absl::ZeroDuration(), std::move(action));
}

void NodeHost::WatchDisk() {
  replica_->store().disk().Look(node::DiskWatch::Space::kEnough);
  if (replica_->store().disk().hangs()) hang_.RefuseAnswers();
  Later(node::DiskWatch::kPeriod, [this] { WatchDisk(); });
}

void NodeHost::ScheduleFlush() {
  if (flush_is_scheduled_) return;
  flush_is_scheduled_ = true;
  // In two halves, so that a crash may find bytes that were written and not synced.
  Later(flush_delay_max_ * rng_.Fraction(), [this] {
    const uint64_t life = life_;
    Flush(storage::Engine::FlushMode::kWrite);
    if (life != life_) return;
    Later(flush_delay_max_ * rng_.Fraction(), [this] {
      flush_is_scheduled_ = false;
      Flush(storage::Engine::FlushMode::kSync);
    });
  });
}

void NodeHost::Flush(storage::Engine::FlushMode mode) {
  if (hang_.is_on()) {
    hang_.NoteSync(&replica_->store().disk());
    return hang_.Hold([this, mode] { Flush(mode); });
  }
  const absl::StatusOr<storage::Lsn> durable = replica_->engine().Flush(mode);
  if (!durable.ok()) {
    Fail(durable.status());
    return;
  }
  Record("flush", *durable, mode == storage::Engine::FlushMode::kSync ? 1 : 0);
  const uint64_t life = life_;
  while (life == life_ && !waiting_.empty() && waiting_.begin()->first <= *durable) {
    auto node = waiting_.extract(waiting_.begin());
    node.mapped()();
  }
  if (life == life_ && !waiting_.empty() && mode == storage::Engine::FlushMode::kSync) {
    ScheduleFlush();
  }
}

void NodeHost::RunBackground() {
  const uint64_t life = life_;
  const bool is_behind = replica_->engine().durable_lsn() < replica_->engine().appended_lsn();
  switch (options_.storage.sync) {
    case storage::SyncPolicy::kAlways:
      if (is_behind) ScheduleFlush();
      break;
    case storage::SyncPolicy::kInterval:
      if (is_behind) Flush(storage::Engine::FlushMode::kSync);
      break;
    case storage::SyncPolicy::kNone:
      if (is_behind && rng_.OneIn(4)) Flush(storage::Engine::FlushMode::kWrite);
      break;
  }
  if (life != life_) return;
  if (hang_.is_on()) return hang_.Hold([this] { RunBackground(); });
  const absl::Duration steady = world_->scheduler.now() - absl::UnixEpoch();
  early_dropping_.Allow(*replica_, Now(), steady);
  absl::Status status;
  for (uint64_t steps = 1 + rng_.Below(kMaintenanceStepsMax); status.ok() && steps > 0; --steps) {
    const absl::StatusOr<bool> has_more = replica_->engine().Maintain();
    status = has_more.status();
    if (has_more.ok() && !*has_more) break;
  }
  // What the device does not give now, it may give later.
  if (status.ok() && scrubs_ && rng_.OneIn(4)) Scrub().IgnoreError();
  if (status.ok()) status = replica_->KeepMarks(steady, Now()).status();
  if (node::RootKeeper& roots = replica_->store().roots(); !roots.published().is_current)
    roots.Settle(node::RootKeeper::kLittle);
  if (!status.ok() || !replica_->engine().status().ok()) {
    Fail(status.ok() ? replica_->engine().status() : status);
    return;
  }
  Later(kBackgroundInterval * (0.5 + rng_.Fraction()), [this] { RunBackground(); });
}

absl::StatusOr<node::ScrubStep> NodeHost::Scrub() {
  absl::StatusOr<node::ScrubStep> step = replica_->Scrub();
  if (!step.ok()) return step;
  if (step->tree_difference_count != 0) {
    world_->failures.Report(
        "P5 tree", absl::StrCat("node ", index_, "'s tree has ", step->tree_difference_count,
                                " buckets that its entries do not give"));
  }
  if (step->store.finding.has_value()) {
    Record("scrub", step->store.finding->place_count, step->store.finding->key_count,
           step->store.finding->cause);
  }
  return step;
}

void NodeHost::ScrubAll() {
  if (!is_up()) return;
  // The pass under way may be past what matters.
  for (int pass = 0; pass < 2;) {
    const absl::StatusOr<node::ScrubStep> step = Scrub();
    if (!step.ok()) {
      world_->failures.Report(
          "P2 scrub", absl::StrCat("node ", index_, " cannot scrub: ", step.status().ToString()));
      return;
    }
    if (step->store.ended_pass) ++pass;
  }
}

void NodeHost::Fail(const absl::Status& status) {
  Record("engine fails", life_, 0, status.message());
  Crash(Death::kKill);
  Later(kRestartDelay, [this] { Start(); });
}

void NodeHost::Reopen() {
  Crash(Death::kStop);
  Start();
}

void NodeHost::Pump() {
  if (hang_.blocks_protocol()) return hang_.Hold([this] { Pump(); });
  if (replica_->has_outgoing() || replica_->next_tick() <= ForwardNow()) {
    RunProtocol([this](node::Outbox& outbox) { replica_->Tick(ForwardNow(), outbox); });
  }
  const absl::Duration delay =
      std::max(clock_.TrueDuration(replica_->next_tick() - ForwardNow()), absl::Microseconds(1));
  const absl::Time timer = world_->scheduler.now() + delay;
  if (timer >= timer_) return;
  timer_ = timer;
  Later(delay, [this, timer] {
    if (timer != timer_) return;
    timer_ = absl::InfiniteFuture();
    Pump();
  });
}

void NodeHost::RunProtocol(absl::FunctionRef<void(node::Outbox&)> step) {
  replica_->NoteClockLead(clock_.lead());
  replica_->clock().Observe(Now(), world_->scheduler.now() - absl::UnixEpoch(), absl::ZeroDuration);
  node::Outbox outbox;
  const absl::Duration delay = TimeToDo([&] {
    if (HangsIn([&] { step(outbox); })) hang_.BlockProtocol();
  });
  if (outbox.contacts.has_value()) contacts_ = *std::move(outbox.contacts);
  TellOfEpoch();
  for (node::PeerCall& call : outbox.calls) {
    if (hang_.blocks_protocol()) {
      hang_.Hold([this, call = std::move(call)] { CallForProtocol(call); });
    } else if (delay == absl::ZeroDuration()) {
      CallForProtocol(std::move(call));
    } else {
      Later(delay, [this, call = std::move(call)] { CallForProtocol(call); });
    }
  }
  for (node::Task& task : outbox.tasks) {
    const node::Task::Lane lane = task.lane;
    lanes_[lane].push_back(std::move(task));
    if (lanes_[lane].size() == 1) Soon([this, lane] { RunTask(lane); });
  }
  if (replica_->store().must_reopen()) Later(kRestartDelay * rng_.Fraction(), [this] { Reopen(); });
  for (auto& answer : outbox.answers) answer();
  Wake();
}

void NodeHost::RunTask(node::Task::Lane lane) {
  bool hangs = false;
  const absl::Duration delay = TimeToDo([&] { hangs = HangsIn(lanes_[lane].front().run); });
  for (const storage::Record& record : fetched_)
    world_->Tell(&Checker::OnRecordReceived, index_, record);
  const Action end = [this, lane] { EndTask(lane); };
  hangs ? hang_.Hold(end) : Later(delay + kPumpDelayMax * rng_.Fraction(), end);
}

void NodeHost::EndTask(node::Task::Lane lane) {
  if (hang_.blocks_protocol()) return hang_.Hold([this, lane] { EndTask(lane); });
  const node::CallId call_id = lanes_[lane].front().call_id;
  lanes_[lane].pop_front();
  if (!lanes_[lane].empty()) Soon([this, lane] { RunTask(lane); });
  RunProtocol([&](node::Outbox& outbox) { replica_->OnTaskEnded(call_id, ForwardNow(), outbox); });
  if (lanes_[node::Task::Lane::kRepair].empty()) fetched_.clear();
  Pump();
}

void NodeHost::TellOfEpoch() {
  const uint64_t epoch = replica_->store().scope().epoch;
  if (std::exchange(epoch_, epoch) != epoch) {
    Record("epoch", epoch, 0);
    world_->Tell(&Checker::OnEntered, index_, replica_->store().members().file().epoch);
  }
  const gossip::Lead lead = replica_->lead();
  if (std::exchange(term_, lead.term) != lead.term) {
    Record("term", lead.term, lead.begin);
    if (lead.term != 0) world_->Tell(&Checker::OnLeading, index_, lead.begin);
  }
  if (ready_in_ == epoch || !replica_->heartbeat().progress.is_ready ||
      !replica_->engine().status().ok())
    return;
  ready_in_ = epoch;
  Record("ready", epoch, 0);
  world_->Tell(&Checker::OnReady, index_, epoch);
  if (const auto file = node::ReadMembersFile(disk_.get(), kDirectory); file.ok()) {
    world_->Tell(&Checker::OnWindowKept, epoch, file->window_end);
  }
}

void NodeHost::CallForProtocol(node::PeerCall call) {
  const node::CallId call_id = call.call_id;
  Call(std::move(call), [this, call_id](const auto& response, const node::WireBytes& bytes) {
    RunProtocol([&](node::Outbox& outbox) {
      replica_->OnReply(call_id, response, bytes, ForwardNow(), outbox);
    });
    Pump();
  });
}

void NodeHost::Record(absl::string_view what, uint64_t a, uint64_t b, absl::string_view text) {
  world_->trace.Add({.what = what, .node = index_, .a = a, .b = b, .text = std::string(text)});
}

}  // namespace slipstream::sim
