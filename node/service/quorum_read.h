// QuorumRead: one read of some keys at a level above ONE.
//
// It asks all voters for versions, and fetches what one of them has newer. When it has done so with
// enough of them, it reads this node's copy, and sends that to those that have an older one (read
// repair). It ends when enough have the copy. So what it returns is on enough disks, and no later
// read of that level returns something older.
//
// The two steps need not be with the same peers, and no peer is waited for: each goes on at its own
// pace. So one that falls silent holds nothing up, at the price that two may send the same record.
#ifndef SLIPSTREAM_NODE_SERVICE_QUORUM_READ_H_
#define SLIPSTREAM_NODE_SERVICE_QUORUM_READ_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/marks/level.h"
#include "node/messages/peer_answer.h"
#include "node/messages/peer_messages.h"
#include "node/repair/fetcher.h"
#include "node/replica/calls.h"
#include "node/replica/cluster_view.h"
#include "node/replica/replica.h"
#include "node/replica/replica_types.h"
#include "node/store/replica_store.h"
#include "storage/engine_results.h"

namespace slipstream::node {

struct QuorumReadOptions {
  std::vector<std::string> keys;  // No more than kFetchKeyIdsMax.
  gossip::Level level = gossip::Level::kQuorum;
  size_t bytes_max = 0;  // As in Engine::GetMany.
  absl::Duration timeout;
  Behind behind = Behind::kRefused;
};

// Not thread-safe. Its calls wait for the disk; `now` is the wall clock.
class QuorumRead {
 public:
  // As of Replica::GetMany. UNAVAILABLE (LEVEL_UNREACHABLE) if too many members fail; ABORTED
  // (SCOPE_CHANGED) if a new epoch is among the reasons, so that another read may succeed.
  using Outcome = absl::StatusOr<std::vector<storage::ReadResult>>;

  // Begins a read, which `replica` must outlive. Errors as Replica::CheckLevel, and ABORTED
  // (SCOPE_CHANGED) while the members enter a new epoch.
  static absl::StatusOr<std::unique_ptr<QuorumRead>> Begin(Replica& replica,
                                                           QuorumReadOptions options);

  // `store` must outlive the read. `voters` are enough for the level.
  QuorumRead(ReplicaStore* store, const Voters& voters, QuorumReadOptions options,
             const PeerAnswerLimits& limits);

  // Both append calls, whose ids are this read's own, to `outbox`. One of them returns the outcome,
  // once; later replies are ignored.
  absl::optional<Outcome> Start(absl::Time now, Outbox& outbox);
  absl::optional<Outcome> OnReply(CallId call_id, absl::StatusOr<PeerResponse> response,
                                  absl::Time now, Outbox& outbox);

 private:
  // What a peer is busy with. It has one call under way at most.
  enum class Phase { kVersions, kFetch, kWriteBack, kFailed };
  struct Peer {
    std::string endpoint;
    base::ActorId actor;
    Phase phase = Phase::kVersions;
    absl::optional<Phase> called_in;
    std::vector<KeyVersion> versions;
    base::Hlc floor = 0;
    FetchBatch to_move;  // The records still to fetch or write back in this phase.
  };

  // Each takes the answer to a call that was made in the present phase of `peer`.
  absl::Status Take(ReadVersionsResponse told, absl::Time now, Peer& peer);
  absl::Status Take(FetchRecordsResponse records, absl::Time now, Peer& peer);
  absl::Status Take(const PushRecordsResponse& pushed, absl::Time now, Peer& peer);
  void Fail(Peer& peer, const absl::Status& error);
  void Advance(absl::Time now);
  // Returns how many peers have got through `phase`.
  size_t CountDone(Phase phase) const;
  void PlanFetch(Peer& peer, absl::Time now) const;
  absl::Status ReadOwn(absl::Time now);
  void PlanWriteBack(Peer& peer) const;
  // Calls `peer` if it has records to move, and no call under way.
  absl::Status Move(Peer& peer, absl::Time now);
  template <typename Request>
  void Call(Peer& peer, Request request, absl::Time now);
  // Ends a step: returns the outcome, or else appends its calls to `outbox`.
  absl::optional<Outcome> Conclude(Outbox& outbox);

  ReplicaStore& store_;
  const QuorumReadOptions options_;
  PeerAnswerLimits limits_;  // With the scope of the voters.
  std::vector<base::KeyId> key_ids_;
  std::vector<Peer> peers_;
  const bool counts_self_;
  const size_t needed_count_;  // How many peers the level needs.
  size_t spare_count_;         // How many more peers may fail.
  absl::Time deadline_;
  absl::Status scope_change_;  // Set if a peer has failed with SCOPE_CHANGED.
  absl::optional<std::vector<storage::ReadResult>> results_;  // This node's copy, once it was read.
  Calls calls_;
  absl::optional<Conversation> conversation_{&calls_};  // None once the read is over.
  absl::optional<Outcome> outcome_;                     // Kept until Conclude returns it.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_QUORUM_READ_H_
