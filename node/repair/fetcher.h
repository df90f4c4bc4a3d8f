// Fetcher: fetches the records that a repair has found to be newer on the peer, and applies them.
// It does not care how they were found. It has no transport: its owner sends the batches and brings
// the answers.
#ifndef SLIPSTREAM_NODE_REPAIR_FETCHER_H_
#define SLIPSTREAM_NODE_REPAIR_FETCHER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_answer.h"
#include "node/messages/peer_messages.h"
#include "node/store/replica_store.h"

namespace slipstream::node {

// The entries whose records one call asks for.
using FetchBatch = std::vector<merkle::EntrySummary>;

FetchRecordsRequest FetchOf(absl::Span<const merkle::EntrySummary> entries);

// Whether more may be found, so that records should wait until a call is worth its round trip.
enum class Gather { kMore, kNoMore };

// What became of the records that were asked for.
struct Fetched {
  // OK if this node has them all. Else DATA_LOSS if the peer no longer has one, or UNAVAILABLE.
  absl::Status Shortfall() const;

  uint64_t record_count = 0;  // The records received.
  uint64_t record_bytes = 0;  // The size of their keys and values.
  uint64_t applied_count = 0;
  uint64_t held_back_count = 0;
  uint64_t lost_count = 0;
};

// Applies the answer to FetchOf(asked), takes what it has handled out of `asked`, and counts that
// in `fetched`. `wall` is the wall clock. INVALID_ARGUMENT (MESSAGE_INVALID) if the answer does not
// fit the request; others as Engine::Apply.
absl::Status ApplyFetched(ReplicaStore& store, FetchRecordsResponse response,
                          const PeerAnswerLimits& limits, absl::Time wall, FetchBatch& asked,
                          Fetched& fetched);

// Not thread-safe; owned by a Repair.
class Fetcher {
 public:
  // `store` must outlive the fetcher.
  Fetcher(ReplicaStore* store, const PeerAnswerLimits& limits) : store_(*store), limits_(limits) {}

  // The peer has `entries`, and this node has older ones or none.
  void Want(absl::Span<const merkle::EntrySummary> entries, absl::Time wall);
  // Returns the next batch to fetch; empty if enough calls are in flight. Report the outcome of
  // each batch with OnFetched or OnLate.
  FetchBatch Next(Gather gather);
  // Errors as ApplyFetched, but DISK_FULL only if not even deletes fit: see no_room.
  absl::Status OnFetched(FetchBatch asked, FetchRecordsResponse response, absl::Time wall);
  // The call has timed out. Later batches are smaller.
  void OnLate(const FetchBatch& asked);

  // Applies a page of a bulk copy. What is too new for this node's clock is left to the search.
  // Errors as ApplyFetched.
  absl::Status OnCopied(std::vector<storage::Record> records, absl::Time wall);

  // About what the wanted entries and the answers under way take.
  uint64_t memory_bytes() const;
  // Records that are wanted or under way.
  size_t size() const { return found_.size() + queued_.size() + asked_count_; }
  // Whether the search should pause.
  bool is_full() const;
  const Fetched& fetched() const { return fetched_; }
  // DISK_FULL once a record has not fitted. From then on it takes only the deletes of keys that
  // this node has, for which a full disk keeps room, and which free more.
  const absl::Status& no_room() const { return no_room_; }

 private:
  absl::Status ApplyWhatFits(std::vector<storage::Record> records, absl::Time wall);
  // Moves `found_` to `queued_`, which is empty.
  void QueueFound();

  ReplicaStore& store_;
  const PeerAnswerLimits limits_;
  std::deque<merkle::EntrySummary> found_;   // To be fetched after `queued_`.
  std::deque<merkle::EntrySummary> queued_;  // In the order in which they are fetched.
  size_t call_count_ = 0;                    // The calls in flight.
  size_t asked_count_ = 0;                   // The records that those calls ask for.
  size_t batch_size_ = kFetchKeyIdsMax;      // Adapts to how many records an answer holds.
  size_t batch_size_max_ = kFetchKeyIdsMax;  // Shrinks after a timeout.
  Fetched fetched_;
  absl::Status no_room_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPAIR_FETCHER_H_
