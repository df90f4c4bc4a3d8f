#include "node/threads/protocol_loop.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica_types.h"
#include "node/threads/round/late_wakes.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

// An answer to a push that nobody awaits wakes no thread, and is taken within this time.
constexpr absl::Duration kUnawaitedDelayMax = absl::Milliseconds(10);

}  // namespace

ProtocolLoop::ProtocolLoop(Replica* replica, CommitQueue* commits, PeerTransport* transport)
    : replica_(replica), commits_(commits), transport_(transport) {
  thread_ = std::thread([this] { Run(); });
}

void ProtocolLoop::Wake() {
  LateWakes::Run(this, [this] {
    if (wake_requested_.exchange(true, std::memory_order_acq_rel)) return;
    {
      absl::MutexLock lock(&mutex_);
      woken_ = true;
    }
    changed_.Notify();
  });
}

void ProtocolLoop::SetPeers(std::vector<std::string> endpoints) {
  const absl::Condition taken(this, &ProtocolLoop::HasTakenPeers);
  absl::MutexLock lock(&mutex_, taken);  // Those of another caller.
  next_peers_ = std::move(endpoints);
  woken_ = true;
  changed_.Notify();
  mutex_.Await(taken);
}

void ProtocolLoop::Stop() {
  {
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    changed_.Notify();
  }
  if (thread_.joinable()) thread_.join();
  repair_lane_.Stop();
  window_lane_.Stop();
}

void ProtocolLoop::Run() {
  const storage::SharedThread shared("the protocol");
  bool awaits_pushes = true;
  while (true) {
    std::vector<Reply> replies;
    std::vector<PeerCall> released;
    std::vector<CallId> ended_tasks;
    absl::optional<std::vector<std::string>> peers;
    {
      absl::MutexLock lock(&mutex_);
      awaits_pushes_ = awaits_pushes;
      absl::Duration pause = replica_->next_tick() - clock_.Now();
      if (!awaits_pushes && open_push_count_ > 0) pause = std::min(pause, kUnawaitedDelayMax);
      changed_.Await(&mutex_, absl::Condition(this, &ProtocolLoop::HasWork), pause);
      if (stopping_) return;
      woken_ = false;
      replies.swap(replies_);
      released.swap(released_);
      ended_tasks.swap(ended_tasks_);
      peers = next_peers_;
    }
    // A Wake from now on asks for another round: what it is about may come after this Tick.
    wake_requested_.store(false, std::memory_order_release);
    replica_->NoteClockLead(clock_.Now() - WallNow());
    replica_->clock().Observe(WallNow(), SteadyNow(), TimeSuspended);
    if (peers.has_value()) replica_->SetPeers(*peers, clock_.Now());
    Outbox outbox;
    for (Reply& reply : replies) {
      if (reply.is_of_push) --open_push_count_;
      replica_->OnReply(reply.call_id, std::move(reply.response), reply.bytes, clock_.Now(),
                        outbox);
    }
    for (const CallId task : ended_tasks) replica_->OnTaskEnded(task, clock_.Now(), outbox);
    replica_->Tick(clock_.Now(), outbox);
    awaits_pushes = outbox.awaits_pushes;
    if (outbox.contacts.has_value()) transport_->SetContacts(*outbox.contacts);
    if (peers.has_value()) NotePeersTaken();
    for (PeerCall& call : released) Send(std::move(call));
    for (PeerCall& call : outbox.calls) Release(std::move(call));
    for (Task& task : outbox.tasks) Submit(std::move(task));
    for (auto& answer : outbox.answers) answer();
    if (replica_->has_outgoing()) Wake();
  }
}

void ProtocolLoop::NotePeersTaken() {
  absl::MutexLock lock(&mutex_);
  next_peers_.reset();
}

void ProtocolLoop::Release(PeerCall call) {
  const storage::Lsn lsn = call.release_lsn;
  if (lsn <= replica_->engine().durable_lsn()) return Send(std::move(call));
  commits_->RunWhenDurable(lsn, [this, call = std::move(call)](const absl::Status& status) mutable {
    if (!status.ok()) {
      AddReply({.call_id = call.call_id,
                .response = absl::Status(
                    status.code(),
                    absl::StrCat("not asked, as this node's own disk refuses: ", status.message())),
                .bytes = {}});
      return;
    }
    {
      absl::MutexLock lock(&mutex_);
      released_.push_back(std::move(call));
    }
    changed_.Notify();
  });
}

void ProtocolLoop::Send(PeerCall call) {
  const CallId call_id = call.call_id;
  const auto* const push = std::get_if<PushRecordsRequest>(&call.request);
  const bool is_of_push = push != nullptr && push->stretch.through != 0;
  if (is_of_push) ++open_push_count_;
  transport_->Call(
      std::move(call),
      [this, call_id, is_of_push](absl::StatusOr<PeerResponse> response, const WireBytes& bytes) {
        AddReply({.call_id = call_id,
                  .response = std::move(response),
                  .bytes = bytes,
                  .is_of_push = is_of_push});
      });
}

void ProtocolLoop::Submit(Task task) {
  WorkerPool& lane = task.lane == Task::Lane::kRepair ? repair_lane_ : window_lane_;
  SLIP_CHECK_OK(lane.Submit([this, task = std::move(task)] {
    task.run();
    absl::MutexLock lock(&mutex_);
    ended_tasks_.push_back(task.call_id);
    changed_.Notify();
  }));
}

void ProtocolLoop::AddReply(Reply reply) {
  absl::ReleasableMutexLock lock(&mutex_);
  const bool is_awaited = awaits_pushes_ || !reply.is_of_push || !reply.response.ok();
  replies_.push_back(std::move(reply));
  lock.Release();
  if (is_awaited) changed_.Notify();
}

}  // namespace slipstream::node
