#include "node/peer/back_channels.h"

#include <algorithm>
#include <map>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/node_check.h"
#include "node/calls/method.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/connection_cause.h"
#include "node/rpc/grpc_served_call.h"
#include "node/threads/call_gate.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

absl::Status LostError() { return absl::UnavailableError(kCauseLost); }

absl::Status TooBusyError(absl::string_view message) {
  return base::WithReason(absl::ResourceExhaustedError(message), base::kReasonTooBusy);
}

// Returns the node that opens a stream, if it may.
absl::StatusOr<gossip::NodeId> Identify(const Serving& serving, GrpcServedCall& call,
                                        const PeerCaller& self) {
  SLIP_RETURN_IF_ERROR(call.Authorize());
  SLIP_RETURN_IF_ERROR(serving.gate->Enter().status());
  SLIP_ASSIGN_OR_RETURN(const PeerCaller opener, CallerOf(call.context()));
  SLIP_RETURN_IF_ERROR(gossip::CheckCluster(self.cluster_name, opener.cluster_name));
  if (opener.node_id != 0) return opener.node_id;
  return base::WithReason(absl::InvalidArgumentError("a back channel must say whose it is"),
                          base::kReasonMessageInvalid);
}

}  // namespace

// What was decided under the lock and must not be done under it: replies, and the Finish of a
// stream, which may be gone right after. Declared before the lock, it does that when the lock is
// released. Thread-compatible.
class BackChannels::Afterwards {
 public:
  ~Afterwards() {
    for (auto& step : steps_) step();
  }

  void Add(absl::AnyInvocable<void()> step) { steps_.push_back(std::move(step)); }
  void AddError(PeerTransport::Reply reply, const absl::Status& status, size_t request_bytes) {
    Add([reply = std::move(reply), status, request_bytes]() mutable {
      reply(status, {.request = request_bytes});
    });
  }

 private:
  std::vector<absl::AnyInvocable<void()>> steps_;
};

// One stream. Destroys itself when gRPC is done with it. Its state is under the lock of its owner,
// which the reactions take and the other methods need. Reads and writes are started under the lock:
// gRPC reports their end on another stack.
class BackChannels::Stream final : public Reactor {
 public:
  Stream(BackChannels* owner, const Serving* serving, grpc::CallbackServerContext* context)
      : owner_(*owner), grpc_call_(serving, context, Method::kBackChannel) {}

  void Open(gossip::NodeId node) {
    owner_.mutex_.AssertHeld();
    node_ = node;
    owner_.open_[node] = this;
    // Until the opener has this, its gRPC keeps all that it sends, to send it again.
    StartSendInitialMetadata();
    StartRead(&answer_);
  }

  // Returns whether a call with a request of `bytes` may be added.
  absl::Status Check(size_t bytes, Afterwards& afterwards) {
    SLIP_RETURN_IF_ERROR(CheckOpener(afterwards));
    if (bytes > kPeerMessageBytesMax) {  // The opener would end the stream, with all its calls.
      return absl::ResourceExhaustedError(
          absl::StrCat("a request has ", bytes, " bytes, at most ", kPeerMessageBytesMax));
    }
    if (calls_.size() >= kBackChannelCallsMax) {
      return TooBusyError(absl::StrCat(calls_.size(), " calls wait on its back channel"));
    }
    if (unsent_bytes_ + bytes > kBackChannelUnsentBytesMax) {
      return TooBusyError(absl::StrCat(unsent_bytes_, " bytes wait for its back channel"));
    }
    return absl::OkStatus();
  }

  struct Pending {
    size_t kind = 0;
    size_t request_bytes = 0;
    absl::Duration deadline;  // By the steady clock.
    BackCall message;         // Until it is sent.
    PeerTransport::Reply reply;
  };

  void Add(Pending call) {
    call.message.set_call_id(++last_id_);
    unsent_bytes_ += call.request_bytes;
    calls_.emplace(last_id_, std::move(call));
    SendNext();
  }

  // Ends the calls whose time is up, and returns the earliest deadline of the others.
  absl::Duration Expire(absl::Duration now, Afterwards& afterwards) {
    absl::Duration earliest = absl::InfiniteDuration();
    for (auto next = calls_.begin(); next != calls_.end();) {
      auto& [id, call] = *next;
      if (call.deadline > now) {
        earliest = std::min(earliest, call.deadline);
        ++next;
        continue;
      }
      if (id > last_sent_id_) unsent_bytes_ -= call.request_bytes;
      afterwards.AddError(std::move(call.reply), absl::DeadlineExceededError(kCauseNoAnswer),
                          call.request_bytes);
      next = calls_.erase(next);
    }
    return earliest;
  }

  // Ends the stream and its calls with `status`, unless it has ended.
  void End(const absl::Status& status, Afterwards& afterwards) {
    owner_.mutex_.AssertHeld();
    if (!status_.ok()) return;
    status_ = status;
    owner_.open_.erase(node_);
    for (auto& [id, call] : calls_) {
      afterwards.AddError(std::move(call.reply), status, call.request_bytes);
    }
    calls_.clear();
    // A write may wait for ever for an opener that does not read.
    writing_ ? Cancel() : FinishAfterwards(afterwards);
  }

  GrpcServedCall& grpc_call() { return grpc_call_; }
  void Cancel() { grpc_call_.context().TryCancel(); }

  void OnReadDone(bool ok) override {
    Afterwards afterwards;
    absl::MutexLock lock(&owner_.mutex_);
    if (!ok) End(LostError(), afterwards);
    if (!status_.ok() || !CheckOpener(afterwards).ok()) return;
    BackAnswer answer = std::exchange(answer_, BackAnswer());
    StartRead(&answer_);
    const auto found = calls_.find(answer.call_id());
    // Its time was up, or it was never sent.
    if (found == calls_.end() || found->first > last_sent_id_) return;
    afterwards.Add([call = std::move(found->second), answer = std::move(answer)]() mutable {
      call.reply(FromBackAnswer(call.kind, answer),
                 {.request = call.request_bytes, .response = answer.response().size()});
    });
    calls_.erase(found);
  }

  void OnWriteDone(bool ok) override {
    Afterwards afterwards;
    absl::MutexLock lock(&owner_.mutex_);
    writing_ = false;
    BackCall().Swap(&sending_);  // Clear would keep the memory.
    if (!status_.ok()) return FinishAfterwards(afterwards);
    ok ? SendNext() : End(LostError(), afterwards);
  }

  void OnCancel() override {
    Afterwards afterwards;
    absl::MutexLock lock(&owner_.mutex_);
    End(LostError(), afterwards);
  }

  void OnDone() override {
    {
      absl::MutexLock lock(&owner_.mutex_);
      owner_.streams_.erase(this);
    }
    delete this;
  }

 private:
  // A stream outlives certificates: it ends when that of its opener counts no more.
  absl::Status CheckOpener(Afterwards& afterwards) {
    const absl::Status status = grpc_call_.Recheck();
    if (status.ok()) return status;
    End(absl::UnavailableError(absl::StrCat("its back channel is closed, as ", status.message())),
        afterwards);
    return status_;
  }

  void SendNext() {
    const auto next = calls_.upper_bound(last_sent_id_);
    if (writing_ || next == calls_.end()) return;
    last_sent_id_ = next->first;
    unsent_bytes_ -= next->second.request_bytes;
    sending_.Swap(&next->second.message);
    writing_ = true;
    StartWrite(&sending_);
  }

  void FinishAfterwards(Afterwards& afterwards) {
    afterwards.Add(
        [this, status = status_] { Finish(grpc_call_.Conclude(status, Timing::kNone)); });
  }

  BackChannels& owner_;
  GrpcServedCall grpc_call_;
  gossip::NodeId node_ = 0;            // 0: it was refused.
  absl::Status status_;                // Not OK: it has ended.
  std::map<uint64_t, Pending> calls_;  // By id, which is the order in which they are sent.
  uint64_t last_id_ = 0;
  uint64_t last_sent_id_ = 0;
  size_t unsent_bytes_ = 0;
  bool writing_ = false;
  BackCall sending_;   // Of gRPC while `writing_`.
  BackAnswer answer_;  // Of gRPC while it is being read.
};

BackChannels::Reactor* BackChannels::Take(const Serving* serving,
                                          grpc::CallbackServerContext* context) {
  auto* const stream = new Stream(this, serving, context);
  const absl::StatusOr<gossip::NodeId> node = Identify(*serving, stream->grpc_call(), self_);
  Afterwards afterwards;
  absl::MutexLock lock(&mutex_);
  streams_.insert(stream);
  if (const absl::Status status = node.ok() ? CheckRoom(*node) : node.status(); !status.ok()) {
    stream->End(status, afterwards);
    return stream;
  }
  if (const auto older = open_.find(*node); older != open_.end()) {
    older->second->End(absl::UnavailableError("it has opened another back channel"), afterwards);
  }
  stream->Open(*node);
  if (!timer_.joinable()) timer_ = std::thread([this] { RunTimer(); });
  return stream;
}

absl::Status BackChannels::CheckRoom(gossip::NodeId node) const {
  if (stopping_) return DrainingError();
  if (admitted_.contains(node) || open_.contains(node)) return absl::OkStatus();
  size_t stranger_count = 0;
  for (const auto& [other, stream] : open_) stranger_count += admitted_.contains(other) ? 0 : 1;
  if (stranger_count < kBackChannelStrangersMax) return absl::OkStatus();
  return TooBusyError(
      absl::StrCat(stranger_count, " nodes that are no members have back channels open"));
}

void BackChannels::SetAdmitted(absl::flat_hash_set<gossip::NodeId> nodes) {
  Afterwards afterwards;
  absl::MutexLock lock(&mutex_);
  admitted_.swap(nodes);
  for (const gossip::NodeId former : nodes) {
    const auto found = open_.find(former);
    if (found == open_.end() || admitted_.contains(former)) continue;
    found->second->End(absl::CancelledError("it is no longer among the peers"), afterwards);
  }
}

bool BackChannels::IsOpen(gossip::NodeId node) const {
  absl::MutexLock lock(&mutex_);
  return open_.contains(node);
}

void BackChannels::Call(gossip::NodeId node, const PeerCall& call, PeerTransport::Reply reply) {
  BackCall message = ToBackCall(call, self_);
  const size_t bytes = message.request().size();
  const absl::Duration deadline = SteadyNow() + call.timeout;
  Afterwards afterwards;
  absl::MutexLock lock(&mutex_);
  const auto found = open_.find(node);
  if (found == open_.end()) return afterwards.AddError(std::move(reply), LostError(), 0);
  Stream& stream = *found->second;
  if (const absl::Status status = stream.Check(bytes, afterwards); !status.ok()) {
    return afterwards.AddError(std::move(reply), status, 0);
  }
  stream.Add({.kind = call.request.index(),
              .request_bytes = bytes,
              .deadline = deadline,
              .message = std::move(message),
              .reply = std::move(reply)});
  if (deadline < next_deadline_) {
    next_deadline_ = deadline;
    timer_changed_.Notify();
  }
}

void BackChannels::RunTimer() {
  while (true) {
    Afterwards afterwards;
    absl::MutexLock lock(&mutex_);
    const absl::Duration awaited = next_deadline_;
    const auto has_changed = [this, awaited]() ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
      return stopping_ || next_deadline_ < awaited;
    };
    const bool is_early =
        timer_changed_.Await(&mutex_, absl::Condition(&has_changed), awaited - SteadyNow());
    if (stopping_) return;
    if (is_early) continue;
    const absl::Duration now = SteadyNow();
    next_deadline_ = absl::InfiniteDuration();
    for (const auto& [node, stream] : open_) {
      next_deadline_ = std::min(next_deadline_, stream->Expire(now, afterwards));
    }
  }
}

void BackChannels::Stop() {
  std::thread timer;
  {
    Afterwards afterwards;
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    timer_changed_.Notify();
    timer.swap(timer_);
    for (Stream* const stream : streams_) {
      stream->End(absl::CancelledError("this node stops"), afterwards);
      stream->Cancel();  // Its status, too, may wait for an opener that does not read.
    }
  }
  if (timer.joinable()) timer.join();
  absl::MutexLock lock(&mutex_, absl::Condition(this, &BackChannels::HasNoStream));
}

}  // namespace slipstream::node
