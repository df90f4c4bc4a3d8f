#include "node/peer/push_streams.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "grpcpp/client_context.h"
#include "grpcpp/generic/generic_stub.h"
#include "grpcpp/support/client_callback.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/connection_cause.h"
#include "node/rpc/grpc_status.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {

// One stream. Thread-safe. Pushes come from other threads than gRPC's, so it has a hold until its
// last read has failed. Writes are started under the lock: gRPC reports their end on another stack.
class PushStreams::Outgoing final
    : public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  Outgoing(PushStreams* owner, std::string endpoint, std::shared_ptr<PeerConnection> connection,
           Push first)
      : owner_(*owner),
        endpoint_(std::move(endpoint)),
        connection_(std::move(connection)),
        scope_(first.caller.scope) {
    AddCaller(first.caller, context_);
    grpc::GenericStub(connection_->channel)
        .PrepareBidiStreamingCall(
            &context_, absl::StrCat("/", v1::PeerService::service_full_name(), "/PushStream"),
            grpc::StubOptions(), this);
    AddHold();
    StartRead(&response_);
    Add(std::move(first));
    WriteNext();
  }

  // Takes `push` over and returns true, or else takes none any more.
  bool Take(const PeerConnection* connection, Push& push) ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    is_open_ =
        is_open_ && may_write_ && connection == connection_.get() && push.caller.scope == scope_;
    if (is_open_) Add(std::move(push));
    WriteNext();
    return is_open_;
  }

  // Closes the stream if it is old or idle. Returns whether it has to be cancelled, as an answer is
  // overdue, be it the last one, which ends a closed stream.
  bool Look(absl::Duration now) ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    const bool is_idle = pushes_.empty() && now >= last_push_at_ + kPushStreamIdleTime;
    is_open_ = is_open_ && !is_idle && now < closes_at_;
    WriteNext();
    const auto is_past = [now](absl::Duration deadline) { return deadline <= now; };
    if (std::ranges::any_of(deadlines_, is_past) ||
        now >= last_push_at_ + kPushStreamTime + timeout_) {
      is_open_ = false;
      is_overdue_ = true;
    }
    return is_overdue_;
  }

  std::deque<Push> TakeUnanswered() ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    return std::exchange(pushes_, {});
  }

  void Cancel() { context_.TryCancel(); }
  const std::string& endpoint() const { return endpoint_; }

  void OnWriteDone(bool ok) override {
    absl::MutexLock lock(&mutex_);
    is_writing_ = false;
    request_.Clear();
    may_write_ = may_write_ && ok;
    WriteNext();
  }

  void OnReadDone(bool ok) override {
    absl::ReleasableMutexLock lock(&mutex_);
    if (!ok || sent_count_ == 0) {
      may_write_ = false;
      lock.Release();
      if (ok) Cancel();  // The peer has answered what was not asked.
      return RemoveHold();
    }
    Push push = std::move(pushes_.front());
    pushes_.pop_front();
    deadlines_.pop_front();
    --sent_count_;
    lock.Release();
    push.done(response_);
    response_.Clear();
    StartRead(&response_);
  }

  void OnDone(const grpc::Status& status) override {
    if (is_overdue_)
      return owner_.Remove(
          this, FromGrpcStatus({grpc::DEADLINE_EXCEEDED, "Deadline Exceeded"}, context_));
    owner_.Remove(
        this, status.ok() ? absl::UnavailableError(kCauseLost) : FromGrpcStatus(status, context_));
  }

 private:
  void Add(Push push) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    last_push_at_ = SteadyNow();
    timeout_ = push.timeout;
    deadlines_.push_back(last_push_at_ + timeout_);
    pushes_.push_back(std::move(push));
  }

  void WriteNext() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (is_writing_ || !may_write_) return;
    if (sent_count_ < pushes_.size()) {
      is_writing_ = true;
      request_ = grpc::ByteBuffer(&pushes_[sent_count_++].request, 1);
      StartWrite(&request_);
    } else if (!is_open_) {
      may_write_ = false;
      StartWritesDone();
    }
  }

  PushStreams& owner_;
  const std::string endpoint_;
  const std::shared_ptr<PeerConnection>
      connection_;  // Shared with PeerClient, which may replace it.
  const absl::optional<Scope> scope_;
  const absl::Duration closes_at_ = SteadyNow() + kPushStreamTime;
  std::atomic<bool> is_overdue_ = false;
  grpc::ClientContext context_;
  grpc::ByteBuffer response_;  // Of gRPC while it is being read.

  absl::Mutex mutex_;
  std::deque<Push> pushes_ ABSL_GUARDED_BY(mutex_);               // Those without a response.
  size_t sent_count_ ABSL_GUARDED_BY(mutex_) = 0;                 // Of the first of them.
  std::deque<absl::Duration> deadlines_ ABSL_GUARDED_BY(mutex_);  // Of those pushes.
  absl::Duration last_push_at_ ABSL_GUARDED_BY(mutex_);
  absl::Duration timeout_ ABSL_GUARDED_BY(mutex_);  // Of that push.
  grpc::ByteBuffer request_ ABSL_GUARDED_BY(mutex_);
  bool is_open_ ABSL_GUARDED_BY(mutex_) = true;
  bool may_write_ ABSL_GUARDED_BY(mutex_) = true;
  bool is_writing_ ABSL_GUARDED_BY(mutex_) = false;
};

void PushStreams::Send(const std::string& endpoint,
                       const std::shared_ptr<PeerConnection>& connection, Push push) {
  if (const absl::Status status = TrySend(endpoint, connection, push); !status.ok())
    push.done(status);
}

absl::Status PushStreams::TrySend(const std::string& endpoint,
                                  const std::shared_ptr<PeerConnection>& connection, Push& push) {
  absl::ReleasableMutexLock lock(&mutex_);
  if (stopping_) return absl::CancelledError("this node stops");
  Outgoing*& newest = newest_[endpoint];
  if (newest != nullptr && newest->Take(connection.get(), push)) return absl::OkStatus();
  auto* const stream = new Outgoing(this, endpoint, connection, std::move(push));
  newest = stream;
  streams_.insert(stream);
  changed_.Notify();
  lock.Release();
  stream->StartCall();
  return absl::OkStatus();
}

void PushStreams::Remove(Outgoing* stream, const absl::Status& error) {
  {
    absl::MutexLock lock(&mutex_);
    streams_.erase(stream);
    ++ending_count_;
    const auto found = newest_.find(stream->endpoint());
    if (found != newest_.end() && found->second == stream) newest_.erase(found);
  }
  for (Push& push : stream->TakeUnanswered()) push.done(error);
  delete stream;  // With its share in the channel, which must not outlive this object.
  absl::MutexLock lock(&mutex_);
  --ending_count_;
}

void PushStreams::Keep(absl::FunctionRef<bool(const std::string&)> is_wanted) {
  absl::MutexLock lock(&mutex_);
  absl::erase_if(newest_, [is_wanted](const auto& each) { return !is_wanted(each.first); });
  for (Outgoing* const stream : streams_) {
    if (!is_wanted(stream->endpoint())) stream->Cancel();
  }
}

void PushStreams::Watch() {
  absl::MutexLock lock(&mutex_);
  while (!changed_.Await(&mutex_, absl::Condition(&stopping_), kPushWatchPeriod)) {
    for (Outgoing* const stream : streams_) {
      if (stream->Look(SteadyNow())) stream->Cancel();
    }
    changed_.Await(&mutex_, absl::Condition(this, &PushStreams::HasWatchWork),
                   absl::InfiniteDuration());
  }
}

void PushStreams::Stop() {
  {
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    changed_.Notify();
    for (Outgoing* const stream : streams_) stream->Cancel();
    mutex_.Await(absl::Condition(this, &PushStreams::IsIdle));
  }
  if (watcher_.joinable()) watcher_.join();
}

}  // namespace slipstream::node
