#include "node/service/level_read.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "gossip/marks/level.h"
#include "gossip/peer_table.h"
#include "node/replica/peer_messages.h"
#include "node/replica/replica_types.h"
#include "node/service/host.h"
#include "node/store/scope.h"

namespace slipstream::node {
namespace {

// Shared by its calls, which may outlast its outcome. Thread-safe.
class ReadRun : public std::enable_shared_from_this<ReadRun> {
 public:
  using Done = absl::AnyInvocable<void(QuorumRead::Outcome)>;

  ReadRun(Host* host, std::unique_ptr<QuorumRead> read, Done done)
      : host_(*host), read_(std::move(read)), done_(std::move(done)) {}

  void Step(absl::FunctionRef<absl::optional<QuorumRead::Outcome>(QuorumRead&, Outbox&)> step) {
    Outbox outbox;
    absl::optional<QuorumRead::Outcome> outcome;
    {
      absl::MutexLock lock(&mutex_);  // While the disk works: only this read's replies wait.
      outcome = step(*read_, outbox);
    }
    if (outcome.has_value()) return End(*std::move(outcome));
    for (PeerCall& call : outbox.calls) {
      const storage::Lsn lsn = call.release_lsn;
      host_.RunWhenDurable(lsn, [run = shared_from_this(),
                                 call = std::move(call)](const absl::Status& durable) mutable {
        durable.ok() ? run->Send(std::move(call)) : run->End(durable);
      });
    }
  }

 private:
  void Send(PeerCall call) {
    if (has_ended_) return;
    const CallId call_id = call.call_id;
    host_.CallPeer(std::move(call),
                   [run = shared_from_this(), call_id](absl::StatusOr<PeerResponse> response) {
                     run->TakeReply(call_id, std::move(response));
                   });
  }

  void TakeReply(CallId call_id, absl::StatusOr<PeerResponse> response) {
    if (has_ended_) return;
    host_.RunOnReader([run = shared_from_this(), call_id,
                       response = std::move(response)](const absl::Status& status) mutable {
      if (!status.ok()) return run->End(status);
      if (run->has_ended_) return;
      run->Step([&](QuorumRead& read, Outbox& outbox) {
        return read.OnReply(call_id, std::move(response), run->host_.Now(), outbox);
      });
    });
  }

  void End(QuorumRead::Outcome outcome) {
    if (!has_ended_.exchange(true)) done_(std::move(outcome));
  }

  Host& host_;
  absl::Mutex mutex_;
  const std::unique_ptr<QuorumRead> read_ ABSL_PT_GUARDED_BY(mutex_);
  Done done_;
  std::atomic<bool> has_ended_ = false;
};

// While the members enter a new epoch, a read is made anew so often.
constexpr int kReadTriesMax = 64;

void Try(const Consistency& consistency, std::vector<std::string> keys, int tries_left,
         ReadRun::Done done) {
  Replica& replica = *consistency.service().replica;
  const bool misses_voter = !replica.CheckLevel(gossip::Level::kAll).ok();
  auto conclude = [&consistency, &replica, misses_voter, keys, tries_left,
                   done = std::move(done)](QuorumRead::Outcome outcome) mutable {
    // A voter that was not asked, as it was not ready, may stand in for one that has failed.
    const bool has_stand_in =
        misses_voter && base::ReasonOf(outcome.status()) == gossip::kReasonLevelUnreachable &&
        (replica.cluster().is_changing || replica.CheckLevel(gossip::Level::kAll).ok());
    if (!IsScopeChange(outcome.status()) && !has_stand_in) return done(std::move(outcome));
    if (tries_left == 0) {
      return done(base::WithReason(absl::UnavailableError(outcome.status().message()),
                                   gossip::kReasonLevelUnreachable));
    }
    consistency.AwaitMet([&consistency, keys = std::move(keys), tries_left,
                          done = std::move(done)](const absl::Status& met) mutable {
      met.ok() ? Try(consistency, std::move(keys), tries_left - 1, std::move(done)) : done(met);
    });
  };
  ReadOnce(consistency.service(), std::move(keys), consistency.level(), consistency.Patience(),
           std::move(conclude));
}

}  // namespace

void ReadAtLevel(const Consistency& consistency, std::vector<std::string> keys,
                 absl::AnyInvocable<void(QuorumRead::Outcome)> done) {
  Try(consistency, std::move(keys), kReadTriesMax, std::move(done));
}

void ReadOnce(const Service& service, std::vector<std::string> keys, gossip::Level level,
              absl::Duration timeout, absl::AnyInvocable<void(QuorumRead::Outcome)> done) {
  Replica& replica = *service.replica;
  Host* const host = service.host;
  const absl::Duration timeout_max =
      gossip::TimeoutOver(replica.round_trip_max(), replica.options().call_timeout);
  absl::StatusOr<std::unique_ptr<QuorumRead>> begun =
      replica.Read({.keys = std::move(keys),
                    .level = level,
                    .bytes_max = kAnswerBytesMax,
                    .timeout = std::min(timeout, timeout_max)});
  if (!begun.ok()) return done(begun.status());
  std::make_shared<ReadRun>(host, *std::move(begun), std::move(done))
      ->Step([host](QuorumRead& read, Outbox& outbox) { return read.Start(host->Now(), outbox); });
}

}  // namespace slipstream::node
