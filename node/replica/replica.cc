#include "node/replica/replica.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "gossip/node_check.h"
#include "merkle/reconcile.h"
#include "node/replica/peer_answer.h"
#include "node/replica/push_queue.h"
#include "node/replica/repair_view.h"

namespace slipstream::node {
namespace {

// Messages of less could not hold a step of a reconciliation.
constexpr size_t kMessageBytesMin = 4096;
// Some 16 to 64 entries each: about what a step reads of the log in small records.
constexpr size_t kBucketsPerScrub = 16;

absl::Status ValidateOptions(const ReplicaOptions& options) {
  if (options.gossip_interval <= absl::ZeroDuration()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "gossip_interval ", absl::FormatDuration(options.gossip_interval), " must be above 0"));
  }
  if (options.message_bytes_max < kMessageBytesMin) {
    return absl::InvalidArgumentError(absl::StrCat("message_bytes_max ", options.message_bytes_max,
                                                   " must be at least ", kMessageBytesMin));
  }
  return absl::OkStatus();
}

}  // namespace

Replica::Replica(const ReplicaOptions& options, std::unique_ptr<ReplicaStore> store,
                 base::Random* rng)
    : options_(options), store_(std::move(store)), protocol_(store_.get(), options_, rng) {}

absl::StatusOr<std::unique_ptr<Replica>> Replica::Open(storage::FileSystem* fs,
                                                       absl::string_view directory,
                                                       const ReplicaOptions& options,
                                                       base::Random* rng) {
  SLIP_RETURN_IF_ERROR(ValidateOptions(options));
  storage::Options storage_options = options.storage;
  storage_options.actor_change = storage::ActorChange::kAlways;
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<ReplicaStore> store,
                        ReplicaStore::Open(fs, directory, storage_options, rng));
  return std::unique_ptr<Replica>(new Replica(options, std::move(store), rng));
}

absl::StatusOr<storage::WriteResult> Replica::Write(absl::Span<const storage::Mutation> mutations,
                                                    storage::Atomicity atomicity, absl::Time now) {
  SLIP_RETURN_IF_ERROR(CheckClock(now));
  SLIP_ASSIGN_OR_RETURN(storage::WriteResult result, engine().Write(mutations, atomicity, now));
  result.lsn = store_->ReleaseLsn(result.lsn);
  Push(mutations, atomicity, result);
  return result;
}

absl::StatusOr<storage::WriteResult> Replica::Transact(
    absl::Span<const storage::Precondition> preconditions,
    absl::Span<const storage::Mutation> mutations, absl::Time now, storage::Lsn* lsn) {
  *lsn = 0;
  if (!mutations.empty()) SLIP_RETURN_IF_ERROR(CheckClock(now));
  absl::StatusOr<storage::WriteResult> result = engine().Transact(preconditions, mutations, now);
  if (!result.ok()) {
    // What a conflict tells of had been appended by now.
    *lsn = store_->ExposedLsn();
    return result;
  }
  *lsn = result->lsn = store_->ReleaseLsn(result->lsn);
  Push(mutations, storage::Atomicity::kAll, *result);
  return result;
}

absl::StatusOr<storage::WriteResult> Replica::CommitStream(
    absl::Span<const storage::Precondition> preconditions, storage::WriteStream& stream,
    absl::Time now, storage::Lsn* lsn) {
  *lsn = 0;
  SLIP_RETURN_IF_ERROR(CheckClock(now));
  absl::StatusOr<storage::WriteResult> result = engine().CommitStream(preconditions, stream, now);
  *lsn = result.ok() ? store_->ReleaseLsn(result->lsn) : store_->ExposedLsn();
  if (result.ok()) result->lsn = *lsn;
  return result;
}

absl::StatusOr<storage::ReadResult> Replica::Get(absl::string_view key, absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(storage::ReadResult result, engine().Get(key, now));
  result.lsn = store_->ReleaseLsn(result.lsn);
  return result;
}

std::vector<absl::StatusOr<storage::ReadResult>> Replica::GetMany(
    absl::Span<const absl::string_view> keys, absl::Time now, size_t bytes_max) {
  std::vector<absl::StatusOr<storage::ReadResult>> results = engine().GetMany(keys, now, bytes_max);
  for (absl::StatusOr<storage::ReadResult>& result : results) {
    if (result.ok()) result->lsn = store_->ReleaseLsn(result->lsn);
  }
  return results;
}

absl::optional<storage::ReadResult> Replica::GetInMemory(absl::string_view key, absl::Time now) {
  absl::optional<storage::ReadResult> result = engine().GetInMemory(key, now);
  if (result.has_value()) result->lsn = store_->ReleaseLsn(result->lsn);
  return result;
}

absl::StatusOr<ScanPage> Replica::Scan(const ScanOptions& options, absl::Time now) {
  return ScanStore(*store_, options, now);
}

absl::StatusOr<merkle::Tree::RootedProof> Replica::Prove(absl::string_view key, storage::Lsn* lsn) {
  absl::StatusOr<merkle::Tree::RootedProof> proof = tree().Prove(base::KeyIdOf(key));
  *lsn = store_->ExposedLsn();
  return proof;
}

NodeSummary Replica::Summary(storage::Lsn* lsn) {
  NodeSummary summary = protocol_.Summary();
  *lsn = store_->ExposedLsn();
  return summary;
}

absl::StatusOr<PeerResponse> Replica::Answer(const PeerRequest& request, absl::Time now,
                                             storage::Lsn* lsn, const PeerCaller& caller) {
  // In the words of the caller, who shows them.
  SLIP_RETURN_IF_ERROR(gossip::CheckCluster(engine().cluster_name(), caller.cluster_name));
  const PeerAnswerLimits limits{.clock_skew_max = options_.clock_skew_max,
                                .message_bytes_max = options_.message_bytes_max};
  absl::StatusOr<PeerResponse> response;
  if (const auto* exchange = std::get_if<ExchangeRootsRequest>(&request)) {
    protocol_.OnHeard(*exchange);
    NodeSummary own = protocol_.Summary();
    own.clock_ms = static_cast<uint64_t>(std::max<int64_t>(absl::ToUnixMillis(now), 0));
    response = ExchangeRootsResponse{.responder = std::move(own)};
  } else if (const auto* reconcile = std::get_if<merkle::ReconcileRequest>(&request)) {
    RepairView view(store_.get());
    SLIP_ASSIGN_OR_RETURN(
        response, merkle::Respond(view, *reconcile, ReconcileLimitsFor(limits.message_bytes_max)));
  } else if (const auto* fetch = std::get_if<FetchRecordsRequest>(&request)) {
    SLIP_ASSIGN_OR_RETURN(response, AnswerFetchRecords(*store_, *fetch, limits));
  } else {
    SLIP_ASSIGN_OR_RETURN(
        const PushRecordsResponse pushed,
        AnswerPushRecords(*store_, std::get<PushRecordsRequest>(request), limits, now));
    protocol_.OnPushAnswered(caller.node_id, pushed);
    response = pushed;
  }
  // After the state was read: whatever is in the response had been appended by now. A record that a
  // push did not need to apply may be there and not be durable, so this holds for pushes, too.
  *lsn = store_->ExposedLsn();
  return response;
}

PeerCaller Replica::caller() const {
  return {.node_id = store_->engine().node_id(), .cluster_name = store_->engine().cluster_name()};
}

absl::StatusOr<ScrubStep> Replica::Scrub() {
  ScrubStep step{.has_peers = has_peers()};
  SLIP_ASSIGN_OR_RETURN(step.store, engine().Scrub());
  absl::MutexLock lock(&scrub_mutex_);
  const merkle::Tree::Verified verified = tree().Verify(verify_place_, kBucketsPerScrub);
  verify_place_ = verified.next;
  // Of an engine that fails entries may be missing.
  SLIP_RETURN_IF_ERROR(engine().status());
  step.tree_difference_count = verified.difference_count;
  tree_difference_count_.fetch_add(verified.difference_count, std::memory_order_relaxed);
  return step;
}

std::string Replica::ClockProblem(absl::Time now) const {
  if (!protocol_.has_peers()) return "";
  return gossip::ClockInWords(ClockAt(now), options_.clock_skew_max);
}

gossip::ClockState Replica::ClockAt(absl::Time now) const {
  return {.now = now, .error = clock_error(), .last_hlc = store_->engine().last_hlc()};
}

// Refuses what the clock may not sign. Who is alone has nobody to agree with.
absl::Status Replica::CheckClock(absl::Time now) const {
  if (!protocol_.has_peers()) return absl::OkStatus();
  return gossip::CheckClock(ClockAt(now), options_.clock_skew_max);
}

void Replica::Push(absl::Span<const storage::Mutation> mutations, storage::Atomicity atomicity,
                   const storage::WriteResult& result) {
  if (mutations.empty() || !protocol_.takes_pushes()) return;
  protocol_.Push(
      std::make_shared<const PushBatch>(MakePushBatch(mutations, atomicity, result, result.lsn)));
}

}  // namespace slipstream::node
