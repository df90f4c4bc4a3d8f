#include "node/peer/back_channel_keeper.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "grpcpp/client_context.h"
#include "grpcpp/support/client_callback.h"
#include "grpcpp/support/status.h"
#include "node/peer/back_channel_call.h"
#include "node/peer/peer_connection.h"
#include "node/rpc/caller_metadata.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

// How often the certificates of an idle stream are looked at.
constexpr absl::Duration kCertificateInterval = absl::Seconds(1);

// One stream. Thread-safe. Answers come from other threads than gRPC's, so it has a hold until it
// has ended and the last of them has come. Reads and writes are started under the lock: gRPC
// reports their end on another stack.
class Stream final : public grpc::ClientBidiReactor<BackAnswer, BackCall> {
 public:
  Stream(const Serving* serving, const std::string& endpoint, const TransportSecurity* security)
      : serving_(serving), connection_(endpoint, NewPeerSecurity(security)) {}

  // `on_done` is called once; from its beginning on the stream may be destroyed.
  void Start(const PeerCaller& self, absl::AnyInvocable<void()> on_done) {
    on_done_ = std::move(on_done);
    AddCaller(self, context_);
    connection_.stub->async()->BackChannel(&context_, this);
    AddHold();
    Advance();
    StartCall();
  }

  bool IsOutdated() const { return connection_.IsOutdated(); }

  // A read or a write is under way, or will be, and fails.
  void Cancel() { context_.TryCancel(); }

  void OnReadDone(bool ok) override {
    if (ok && !IsOutdated()) {
      {
        absl::MutexLock lock(&mutex_);
        ++serving_count_;
      }
      ServeBackCall(serving_, std::exchange(call_, BackCall()), context_.peer(),
                    [this](ServedBackCall served) { Send(std::move(served)); });
      mutex_.Lock();
    } else {
      mutex_.Lock();
      End();
    }
    reading_ = false;
    AdvanceAndUnlock();
  }

  void OnWriteDone(bool ok) override {
    mutex_.Lock();
    writing_ = false;
    answers_.pop_front();
    if (!ok) End();
    AdvanceAndUnlock();
  }

  // Why it has ended changes nothing here. The other end counts that, and tells it of its calls.
  void OnDone(const grpc::Status&) override { std::exchange(on_done_, nullptr)(); }

 private:
  void Send(ServedBackCall served) ABSL_LOCKS_EXCLUDED(mutex_) {
    mutex_.Lock();
    --serving_count_;
    answers_.push_back(std::move(served));
    AdvanceAndUnlock();
  }

  void End() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    ended_ = true;
    Cancel();  // Else gRPC waits for calls that have come to be read.
  }

  void Advance() ABSL_LOCKS_EXCLUDED(mutex_) {
    mutex_.Lock();
    AdvanceAndUnlock();
  }

  // Starts what can be started now. The stream may be gone as soon as the lock is released, so the
  // lock is held from the change to here.
  void AdvanceAndUnlock() ABSL_UNLOCK_FUNCTION(mutex_) {
    if (!ended_ && !writing_ && !answers_.empty()) {
      writing_ = true;
      StartWrite(&answers_.front().answer);
    }
    if (!ended_ && !reading_ && serving_count_ + answers_.size() < kBackChannelServedMax) {
      reading_ = true;
      StartRead(&call_);
    }
    const bool is_over = ended_ && !reading_ && !writing_ && serving_count_ == 0;
    if (is_over) answers_.clear();
    mutex_.Unlock();
    if (is_over) RemoveHold();
  }

  const Serving* const serving_;
  const PeerConnection connection_;
  grpc::ClientContext context_;
  absl::AnyInvocable<void()> on_done_;
  BackCall call_;  // Of gRPC, and then of OnReadDone, while `reading_`.

  absl::Mutex mutex_;
  size_t serving_count_ ABSL_GUARDED_BY(mutex_) = 0;
  // The first is being written. Their bytes count at the gate.
  std::deque<ServedBackCall> answers_ ABSL_GUARDED_BY(mutex_);
  bool reading_ ABSL_GUARDED_BY(mutex_) = false;
  bool writing_ ABSL_GUARDED_BY(mutex_) = false;
  bool ended_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace

// What the thread has for one endpoint. Times are by the steady clock.
struct BackChannelKeeper::Kept {
  bool is_wanted = false;
  std::unique_ptr<Stream> stream;  // Null between two.
  bool is_done = false;            // gRPC is done with the stream. Under the keeper's lock.
  absl::Duration opens_at;         // When the stream was opened, or the next one will be.
  absl::Duration backoff = absl::ZeroDuration();
};

void BackChannelKeeper::Start(const Serving* serving) {
  absl::MutexLock lock(&mutex_);
  serving_ = serving;
  Wake();
}

void BackChannelKeeper::SetEndpoints(std::set<std::string> endpoints) {
  absl::MutexLock lock(&mutex_);
  endpoints_ = std::move(endpoints);
  Wake();
}

void BackChannelKeeper::Stop() {
  std::thread thread;
  {
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    Wake();
    thread.swap(thread_);
  }
  if (thread.joinable()) thread.join();
}

void BackChannelKeeper::Wake() {
  woken_ = true;
  changed_.Notify();
  if (thread_.joinable() || stopping_ || serving_ == nullptr || endpoints_.empty()) return;
  thread_ = std::thread([this, serving = serving_] { Run(serving); });
}

void BackChannelKeeper::Run(const Serving* serving) {
  std::map<std::string, Kept> all;  // By endpoint.
  absl::Duration next_at = absl::ZeroDuration();
  bool stopping = false;
  while (!stopping || !all.empty()) {
    {
      absl::MutexLock lock(&mutex_);
      changed_.Await(&mutex_, absl::Condition(&woken_), next_at - SteadyNow());
      woken_ = false;
      stopping = stopping_;
      for (const std::string& endpoint : endpoints_) all.try_emplace(endpoint);
      for (auto& [endpoint, kept] : all)
        kept.is_wanted = !stopping && endpoints_.contains(endpoint);
    }
    next_at = absl::InfiniteDuration();
    for (auto& [endpoint, kept] : all) next_at = std::min(next_at, Tend(serving, endpoint, kept));
    std::erase_if(all, [](const auto& entry) {
      return !entry.second.is_wanted && entry.second.stream == nullptr;
    });
  }
}

absl::Duration BackChannelKeeper::Tend(const Serving* serving, const std::string& endpoint,
                                       Kept& kept) {
  const absl::Duration now = SteadyNow();
  bool is_done = false;
  {
    absl::MutexLock lock(&mutex_);
    is_done = std::exchange(kept.is_done, false);
  }
  if (is_done) {
    kept.stream.reset();
    const bool has_lasted = now - kept.opens_at > kPeerBackoffMax;
    kept.backoff = has_lasted ? kPeerBackoffMin
                              : std::clamp(2 * kept.backoff, kPeerBackoffMin, kPeerBackoffMax);
    kept.opens_at = now + kept.backoff;
  }
  if (kept.stream != nullptr) {
    if (!kept.is_wanted || kept.stream->IsOutdated()) kept.stream->Cancel();
    return now + kCertificateInterval;
  }
  if (!kept.is_wanted) return absl::InfiniteDuration();
  if (now < kept.opens_at) return kept.opens_at;
  kept.opens_at = now;
  kept.stream = std::make_unique<Stream>(serving, endpoint, security_);
  kept.stream->Start(self_, [this, &kept] {
    absl::MutexLock lock(&mutex_);
    kept.is_done = true;
    Wake();
  });
  return now + kCertificateInterval;
}

}  // namespace slipstream::node
