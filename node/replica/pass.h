// Pass: one catch-up from one peer, from the first list to the marks. It has no transport: its
// owner sends what Next returns and brings the answers. Steps: docs/replication.md.
#ifndef SLIPSTREAM_NODE_REPLICA_PASS_H_
#define SLIPSTREAM_NODE_REPLICA_PASS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/marks/marks.h"
#include "gossip/marks/standing.h"
#include "gossip/marks/token.h"
#include "merkle/reconcile_message.h"
#include "node/replica/peer_answer.h"
#include "node/replica/peer_messages.h"
#include "node/replica/replica_types.h"
#include "node/store/replica_store.h"

namespace slipstream::node {

// Asks for the records of `entries`.
FetchRecordsRequest FetchOf(absl::Span<const merkle::EntrySummary> entries);

// Applies the answer to FetchOf(asked), and takes what it has handled out of `asked`. DATA_LOSS if
// the peer no longer has one of them, UNAVAILABLE if one must be held back, INVALID_ARGUMENT
// (MESSAGE_INVALID); others as Engine::Apply.
absl::Status ApplyFetched(ReplicaStore& store, const FetchRecordsResponse& response,
                          const PeerAnswerLimits& limits, absl::Time now,
                          std::vector<merkle::EntrySummary>& asked);

// Not thread-safe; owned by the replica's protocol path.
class Pass {
 public:
  // kAll also finds what the marks cover and the node has lost.
  enum class Scope { kUncovered, kAll };

  // `store` must outlive the pass. `peer` is the standing of whom it asks.
  Pass(ReplicaStore* store, const gossip::Standing& peer, Scope scope,
       const PeerAnswerLimits& limits);

  // Returns a request to be sent as the call `call_id`; none if enough are under way.
  absl::optional<PeerRequest> Next(CallId call_id);
  bool Awaits(CallId call_id) const { return call_id == list_call_ || fetches_.count(call_id) > 0; }
  // Takes the answer to a call that it awaits, and with the last one the peer's marks. After an
  // error it is over; what was applied stays. ABORTED if the peer has restarted; others as
  // ApplyFetched.
  absl::Status OnResponse(CallId call_id, PeerResponse response, const WireBytes& bytes,
                          absl::Time now);
  // A call got no answer but `error`. Returns OK if the pass goes on, as the peer was late and can
  // be asked for less.
  absl::Status OnNoResponse(CallId call_id, const absl::Status& error);

  bool is_complete() const {
    return !next_.has_value() && listed_.empty() && wanted_.empty() && fetches_.empty();
  }
  const RepairStats& traffic() const { return traffic_; }
  // About how many records are yet to come.
  uint64_t EstimateUnmoved() const;

 private:
  absl::Status OnListed(ListChangesResponse response);
  absl::Status OnFetched(CallId call_id, const FetchRecordsResponse& response, absl::Time now);
  // Adds those of `entries` to `listed_` that are newer than what is here.
  void WantNewer(absl::Span<const merkle::EntrySummary> entries);
  // Moves `listed_` to `wanted_`, which is empty.
  void TakeListed();

  ReplicaStore& store_;
  const PeerAnswerLimits limits_;
  const base::ActorId peer_actor_;
  const gossip::Token peer_heads_;
  const Scope scope_;
  gossip::Marks marks_;
  bool is_partial_ = false;
  absl::optional<base::KeyId> next_ = base::KeyId{};  // None: all is listed.
  absl::optional<CallId> list_call_;
  std::deque<merkle::EntrySummary> listed_;  // To be fetched after `wanted_`; by key_id.
  std::deque<merkle::EntrySummary> wanted_;  // In the order in which they are fetched.
  uint64_t found_count_ = 0;
  std::map<CallId, std::vector<merkle::EntrySummary>> fetches_;  // Under way.
  size_t fetch_size_ = kFetchKeyIdsMax;      // Adapts to how many records an answer holds.
  size_t fetch_size_max_ = kFetchKeyIdsMax;  // And this to a peer that is slow.
  int late_count_ = 0;                       // In a row.
  RepairStats traffic_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_PASS_H_
