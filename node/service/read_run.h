// ReadRun: makes the calls of a QuorumRead or a ReadThrough on a host, and brings it the replies.
#ifndef SLIPSTREAM_NODE_SERVICE_READ_RUN_H_
#define SLIPSTREAM_NODE_SERVICE_READ_RUN_H_

#include <atomic>
#include <memory>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica_types.h"
#include "node/service/host.h"
#include "storage/entry.h"

namespace slipstream::node {

// Shared by its calls, which may outlast its outcome. Thread-safe.
template <typename Read>
class ReadRun : public std::enable_shared_from_this<ReadRun<Read>> {
 public:
  using Outcome = typename Read::Outcome;
  using Done = absl::AnyInvocable<void(Outcome)>;

  // `host` must outlive the run. `done` runs once: on a reader, unless the host has failed or the
  // read has made no call.
  static void Start(Host* host, std::unique_ptr<Read> read, Done done) {
    std::make_shared<ReadRun>(host, std::move(read), std::move(done))
        ->Step([host](Read& begun, Outbox& outbox) { return begun.Start(host->Now(), outbox); });
  }

  ReadRun(Host* host, std::unique_ptr<Read> read, Done done)
      : host_(*host), read_(std::move(read)), done_(std::move(done)) {}

 private:
  void Step(absl::FunctionRef<absl::optional<Outcome>(Read&, Outbox&)> step) {
    Outbox outbox;
    absl::optional<Outcome> outcome;
    {
      absl::MutexLock lock(&mutex_);  // While the disk works: only this read's replies wait.
      outcome = step(*read_, outbox);
    }
    if (outcome.has_value()) return End(*std::move(outcome));
    for (PeerCall& call : outbox.calls) {
      const storage::Lsn lsn = call.release_lsn;
      host_.RunWhenDurable(lsn, [run = this->shared_from_this(),
                                 call = std::move(call)](const absl::Status& durable) mutable {
        durable.ok() ? run->Send(std::move(call)) : run->End(durable);
      });
    }
  }

  void Send(PeerCall call) {
    if (has_ended_) return;
    const CallId call_id = call.call_id;
    host_.CallPeer(std::move(call), [run = this->shared_from_this(),
                                     call_id](absl::StatusOr<PeerResponse> response) {
      run->TakeReply(call_id, std::move(response));
    });
  }

  void TakeReply(CallId call_id, absl::StatusOr<PeerResponse> response) {
    if (has_ended_) return;
    host_.RunOnReader([run = this->shared_from_this(), call_id,
                       response = std::move(response)](const absl::Status& status) mutable {
      if (!status.ok()) return run->End(status);
      if (run->has_ended_) return;
      run->Step([&](Read& read, Outbox& outbox) {
        return read.OnReply(call_id, std::move(response), run->host_.Now(), outbox);
      });
    });
  }

  void End(Outcome outcome) {
    if (!has_ended_.exchange(true)) done_(std::move(outcome));
  }

  Host& host_;
  absl::Mutex mutex_;
  const std::unique_ptr<Read> read_ ABSL_GUARDED_BY(mutex_);
  Done done_;
  std::atomic<bool> has_ended_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_READ_RUN_H_
