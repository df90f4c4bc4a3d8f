// What a replica answers to its peers' pushes, repairs and reads.
//
// Answered from the state at hand: nothing is kept between calls. Requests may be hostile: what
// breaks the protocol is refused, whole, before anything is applied.
#ifndef SLIPSTREAM_NODE_MESSAGES_PEER_ANSWER_H_
#define SLIPSTREAM_NODE_MESSAGES_PEER_ANSWER_H_

#include <cstddef>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "merkle/reconcile.h"
#include "node/messages/peer_messages.h"
#include "node/store/replica_store.h"
#include "node/store/scope.h"
#include "storage/entry.h"

namespace slipstream::node {

// This node's limits; the peer's may differ.
struct PeerAnswerLimits {
  absl::Duration clock_skew_max;
  size_t message_bytes_max = 0;
  absl::optional<Scope> scope = {};  // The scope in which records are applied.
};

// The key_ids that one request may ask for.
inline constexpr size_t kFetchKeyIdsMax = 4096;

// After a timeout, the size of a request is divided by this.
inline constexpr size_t kLateDivisor = 8;

// The limits of reconciliation that fit the transport's messages.
merkle::ReconcileLimits ReconcileLimitsFor(size_t message_bytes_max);

// All functions here are thread-safe. They return INVALID_ARGUMENT (MESSAGE_INVALID) if the request
// breaks the protocol, and what the engine returns.

// Reads current records until the response is full, the first one in any case. Skips keys that do
// not exist and those whose record is damaged: the peer must get them elsewhere.
absl::StatusOr<FetchRecordsResponse> AnswerFetchRecords(ReplicaStore& store,
                                                        const FetchRecordsRequest& request,
                                                        const PeerAnswerLimits& limits);

// Applies the groups, but holds back each one that has a record from the future. If none is held
// back, the stretch counts for the marks.
absl::StatusOr<PushRecordsResponse> AnswerPushRecords(ReplicaStore& store,
                                                      const PushRecordsRequest& request,
                                                      const PeerAnswerLimits& limits,
                                                      absl::Time now);

// Lists a page of what the caller lacks.
absl::StatusOr<ListChangesResponse> AnswerListChanges(ReplicaStore& store,
                                                      const ListChangesRequest& request,
                                                      const PeerAnswerLimits& limits);

// Takes a descent of the trees one step further.
absl::StatusOr<merkle::ReconcileResponse> AnswerReconcile(ReplicaStore& store,
                                                          const merkle::ReconcileRequest& request,
                                                          const PeerAnswerLimits& limits);

// Returns DATA_LOSS if one of the keys is in quarantine, and has not expired by `now`. A node
// that merges is told the latest version instead, so that it leaves that key alone.
enum class IfDamaged { kFails, kBeatsAll };
absl::StatusOr<ReadVersionsResponse> AnswerReadVersions(ReplicaStore& store,
                                                        const ReadVersionsRequest& request,
                                                        absl::Time now,
                                                        IfDamaged if_damaged = IfDamaged::kFails);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MESSAGES_PEER_ANSWER_H_
