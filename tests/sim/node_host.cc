#include "tests/sim/node_host.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/error_reason.h"
#include "gossip/contact.h"
#include "gossip/marks/disk_state.h"
#include "gossip/marks/features.h"
#include "gossip/marks/window.h"
#include "merkle/reconcile_message.h"
#include "node/files/members_file.h"
#include "node/replica/peer_messages.h"
#include "node/service/serial_call.h"
#include "node/store/scope.h"
#include "node/wire/wire.h"
#include "storage/engine.h"
#include "storage/options.h"
#include "tests/sim/call_host.h"
#include "tests/sim/checkers/dump.h"
#include "tests/sim/network.h"
#include "tests/sim/trace.h"

namespace slipstream::sim {
namespace {

constexpr char kDirectory[] = "data";
constexpr absl::Duration kBackgroundInterval = absl::Milliseconds(100);
// Steps of maintenance in a row; a checkpoint takes several.
constexpr uint64_t kMaintenanceStepsMax = 12;
constexpr absl::Duration kPumpDelayMax = absl::Milliseconds(2);
constexpr absl::Duration kRestartDelay = absl::Milliseconds(300);

// Calls `use` for each record in a message.
template <typename Use>
void ForEachRecord(const node::PeerRequest& request, Use use) {
  const auto* push = std::get_if<node::PushRecordsRequest>(&request);
  if (push == nullptr) return;
  for (size_t index = 0; index < push->groups.size(); ++index) {
    for (const storage::Record& record : push->groups.Unpack(index)) use(record);
  }
}

template <typename Use>
void ForEachRecord(const absl::StatusOr<node::PeerResponse>& response, Use use) {
  const auto* fetched =
      response.ok() ? std::get_if<node::FetchRecordsResponse>(&*response) : nullptr;
  if (fetched == nullptr) return;
  for (const storage::Record& record : fetched->records) use(record);
}

// As PeerTransport::Call promises.
Duplicates DuplicatesOf(size_t kind) {
  return kind == node::KindOf<node::ForwardRequest>() ? Duplicates::kNever : Duplicates::kPossible;
}

// Of a machine on which no node runs.
absl::Status Refusal(size_t kind) {
  const absl::Status refusal = absl::UnavailableError("refused");
  if (kind != node::KindOf<node::ForwardRequest>()) return refusal;
  return base::WithReason(refusal, node::kReasonNotSent);
}

void LeaveOutEpochs(node::PeerResponse& response) {
  if (auto* const asked = std::get_if<node::AskStandingResponse>(&response))
    asked->heartbeat.progress = gossip::ProgressWithoutEpochs();
  if (auto* const exchanged = std::get_if<node::ExchangeRootsResponse>(&response))
    exchanged->heartbeat->progress = gossip::ProgressWithoutEpochs();
}

}  // namespace

NodeHost::NodeHost(size_t index, const NodeConfig& config, World* world, base::Random rng)
    : index_(index),
      options_(config.replica),
      flush_delay_max_(config.flush_delay_max),
      scrubs_(config.scrubs),
      has_epochs_(config.has_epochs),
      read_time_(config.read_time),
      step_time_(config.step_time),
      world_(world),
      rng_(rng),
      replica_rng_(rng_.Fork()),
      clock_(world->scheduler.now(), config.clock_offset, config.clock_drift),
      disk_(std::make_unique<storage::MemoryFileSystem>()) {
  disk_->set_write_queue_depth(1 + index % 2);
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
  disk_ = std::move(disk);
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
  replica_->ObserveClocks(Now(), world_->scheduler.now() - absl::UnixEpoch());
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
  if (replica_->store().must_reopen()) Later(kRestartDelay * rng_.Fraction(), [this] { Reopen(); });
  for (auto& answer : outbox.answers) answer();
  Wake();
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

NodeHost* NodeHost::Reach(const std::string& endpoint) const {
  const auto contact =
      std::find_if(contacts_.begin(), contacts_.end(),
                   [&](const gossip::Contact& each) { return each.endpoint == endpoint; });
  const auto leads_here = [this](const gossip::Contact& each) {
    return each.needs_back_channel && each.endpoint == this->endpoint();
  };
  NodeHost* dialled = nullptr;
  for (NodeHost* const host : hosts_) {
    if (host->is_callable_ && host->endpoint() == endpoint) dialled = host;
    if (contact == contacts_.end() || !host->is_up() ||
        host->replica_->engine().node_id() != contact->admitted)
      continue;
    if (std::any_of(host->contacts_.begin(), host->contacts_.end(), leads_here)) return host;
  }
  return dialled;
}

void NodeHost::Call(node::PeerCall call, OnReply on_reply) {
  call.call_id = ++last_call_id_;
  world_->Tell(&Checker::OnPeerCalled, index_, call.request);
  std::string bytes = node::EncodeRequest(call.request);
  const size_t kind = call.request.index();
  const NodeHost* const called = Reach(call.endpoint);
  const size_t peer = called == nullptr ? index_ : called->index_;
  calls_[call.call_id] = {
      .peer = peer, .kind = kind, .request_bytes = bytes.size(), .on_reply = std::move(on_reply)};
  Later(call.timeout, [this, call_id = call.call_id] {
    EndCall(call_id, absl::DeadlineExceededError("no answer"), 0);
  });
  if (called == nullptr) return;
  WhenDurable(call.release_lsn,
              [this, call = std::move(call), peer, kind, bytes = std::move(bytes)] {
                ForEachRecord(call.request, [this](const storage::Record& record) {
                  world_->Tell(&Checker::OnRecordSent, index_, record);
                });
                Record("request", call.call_id, peer, absl::StrCat(kind, " ", base::Crc32c(bytes)));
                node::PeerCaller caller = replica_->caller();
                if (has_epochs_) caller.scope = call.scope;
                world_->network.Send(
                    index_, peer, DuplicatesOf(kind),
                    [from = index_, caller, to = hosts_[peer], life = life_, call_id = call.call_id,
                     kind, bytes] { to->OnRequest(from, caller, life, call_id, kind, bytes); });
              });
}

void NodeHost::OnRequest(size_t from, const node::PeerCaller& caller, uint64_t life,
                         node::CallId call_id, size_t kind, const std::string& bytes) {
  if (!is_up()) {
    // Sometimes the machine is there to say so, sometimes it is not.
    if (rng_.OneIn(2)) SendResponse(from, life, call_id, Refusal(kind));
    return;
  }
  RunUnpaused(life_, [this, from, caller, life, call_id, kind, bytes] {
    const auto request = node::DecodeRequest(kind, bytes);
    if (!request.ok()) {
      world_->failures.Report(
          "wire",
          absl::StrCat("node ", index_, " cannot decode a request: ", request.status().ToString()));
      return;
    }
    if (const auto* const forwarded = std::get_if<node::ForwardRequest>(&*request)) {
      const auto host = std::make_shared<CallHost>(this, world_);
      return ServeForward(host->service(), *forwarded, caller,
                          [this, host, from, life, call_id](node::ForwardResponse response) {
                            SendResponse(from, life, call_id, std::move(response));
                          });
    }
    storage::Lsn lsn = 0;
    absl::StatusOr<node::PeerResponse> response;
    absl::Duration delay;
    const bool hangs = HangsIn([&] {
      delay = TimeToDo([&] { response = replica_->Answer(*request, Now(), &lsn, caller); });
    });
    if (!response.ok() && absl::IsInvalidArgument(response.status())) {
      world_->failures.Report(
          "protocol",
          absl::StrCat("node ", index_, " refuses a peer: ", response.status().ToString()));
    }
    if (response.ok() && !has_epochs_) LeaveOutEpochs(*response);
    ForEachRecord(*request, [this](const storage::Record& record) {
      world_->Tell(&Checker::OnRecordReceived, index_, record);
    });
    const auto send = std::bind_front(&NodeHost::SendResponse, this, from, life, call_id);
    Action respond = std::bind_front(send, std::move(response));
    if (!hangs) respond = hang_.Refusable(respond, [send] { send(gossip::DiskHangsError()); });
    if (hangs) {
      hang_.Hold([this, lsn, respond] { WhenDurable(lsn, respond); });
    } else if (delay == absl::ZeroDuration()) {
      WhenDurable(lsn, std::move(respond));
    } else {
      Later(delay, [this, lsn, respond] { WhenDurable(lsn, respond); });
    }
    Wake();
  });
}

void NodeHost::SendResponse(size_t to, uint64_t life, node::CallId call_id,
                            const absl::StatusOr<node::PeerResponse>& response) {
  absl::StatusOr<std::string> bytes;
  if (!response.ok()) {
    bytes = response.status();
  } else {
    ForEachRecord(response, [this](const storage::Record& record) {
      world_->Tell(&Checker::OnRecordSent, index_, record);
    });
    bytes = node::EncodeResponse(*response);
  }
  Record("response", call_id, to, bytes.ok() ? absl::StrCat(base::Crc32c(*bytes)) : "error");
  world_->network.Send(
      index_, to, Duplicates::kPossible, [caller = hosts_[to], life, call_id, bytes] {
        caller->RunUnpaused(life, [caller, call_id, bytes] { caller->OnResponse(call_id, bytes); });
      });
}

void NodeHost::OnResponse(node::CallId call_id, const absl::StatusOr<std::string>& bytes) {
  const auto call = calls_.find(call_id);
  if (call == calls_.end()) return;
  if (!bytes.ok()) {
    EndCall(call_id, bytes.status(), 0);
    return;
  }
  absl::StatusOr<node::PeerResponse> response = node::DecodeResponse(call->second.kind, *bytes);
  if (!response.ok()) {
    world_->failures.Report(
        "wire",
        absl::StrCat("node ", index_, " cannot decode a response: ", response.status().ToString()));
    return;
  }
  EndCall(call_id, std::move(response), bytes->size());
}

void NodeHost::EndCall(node::CallId call_id, absl::StatusOr<node::PeerResponse> response,
                       size_t response_bytes) {
  if (!calls_.contains(call_id)) return;
  if (hang_.blocks_protocol()) {
    return hang_.Hold([=, this] { EndCall(call_id, response, response_bytes); });
  }
  const PendingCall call = std::move(calls_.extract(call_id).mapped());
  Record("reply", call_id, response.ok() ? 1 : 0, response.status().message());
  ++world_->traffic.call_count;
  // A call that meets a new epoch is refused as a matter of course.
  if (!response.ok() && !node::IsScopeChange(response.status())) ++world_->traffic.failed_count;
  world_->traffic.bytes += call.request_bytes + response_bytes;
  if (call.kind == node::KindOf<node::ListChangesRequest>() ||
      call.kind == node::KindOf<merkle::ReconcileRequest>()) {
    world_->Tell(&Checker::OnSearched, index_, call.peer, call.request_bytes + response_bytes);
  }
  call.on_reply(response, {.request = call.request_bytes, .response = response_bytes});
  ForEachRecord(response, [this](const storage::Record& record) {
    world_->Tell(&Checker::OnRecordReceived, index_, record);
  });
}

void NodeHost::Record(absl::string_view what, uint64_t a, uint64_t b, absl::string_view text) {
  world_->trace.Add({.what = what, .node = index_, .a = a, .b = b, .text = std::string(text)});
}

}  // namespace slipstream::sim
