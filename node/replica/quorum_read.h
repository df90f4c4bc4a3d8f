// QuorumRead: one read of some keys at a level above ONE.
//
// It asks all voters for versions and goes on with the first that are enough. It fetches what one
// of them has newer, reads this node's copy, and writes back what one of them has older. So what it
// returns is on enough disks, and no later read of that level returns something older.
#ifndef SLIPSTREAM_NODE_REPLICA_QUORUM_READ_H_
#define SLIPSTREAM_NODE_REPLICA_QUORUM_READ_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/version.h"
#include "merkle/reconcile_message.h"
#include "node/marks/level.h"
#include "node/replica/peer_answer.h"
#include "node/replica/peer_messages.h"
#include "node/replica/replica_store.h"
#include "node/replica/replica_types.h"
#include "storage/engine_results.h"

namespace slipstream::node {

// Who counts for a level, at one moment.
struct Voters {
  size_t member_count = 1;
  bool has_self = true;
  std::map<std::string, base::ActorId> peers;  // By endpoint.
};

struct QuorumReadOptions {
  std::vector<std::string> keys;  // No more than kFetchKeyIdsMax.
  Level level = Level::kQuorum;
  size_t bytes_max = 0;  // As of Engine::GetMany.
  absl::Duration timeout;
};

// Not thread-safe. Its calls wait for the disk; `now` is the wall clock.
class QuorumRead {
 public:
  // As of Replica::GetMany. UNAVAILABLE (LEVEL_UNREACHABLE) if a member that it needs fails.
  using Outcome = absl::StatusOr<std::vector<storage::ReadResult>>;

  // `store` must outlive the read. `voters` are enough for the level.
  QuorumRead(ReplicaStore* store, const Voters& voters, QuorumReadOptions options,
             const PeerAnswerLimits& limits);

  // Both append calls, whose ids are this read's own, to `outbox`. One of them returns the outcome,
  // once; later replies are ignored.
  absl::optional<Outcome> Start(absl::Time now, Outbox& outbox);
  absl::optional<Outcome> OnReply(CallId call_id, const absl::StatusOr<PeerResponse>& response,
                                  absl::Time now, Outbox& outbox);

 private:
  enum class Phase { kVersions, kFetch, kWriteBack, kOver };
  // It has one call under way at most, whose id is its index.
  struct Peer {
    std::string endpoint;
    base::ActorId actor;
    bool is_chosen = false;
    bool is_called = false;
    std::vector<KeyVersion> versions;
    std::vector<merkle::EntrySummary> to_move;  // In this phase.
  };

  absl::Status TakeResponse(const PeerResponse& response, absl::Time now, Peer& peer);
  absl::optional<Outcome> Advance(absl::Time now, Outbox& outbox);
  void PlanFetches();
  absl::Status ReadAndPlanWriteBack(absl::Time now);
  // Calls the chosen peers that have records to move; returns whether any call to one is under way.
  absl::StatusOr<bool> Move(absl::Time now, Outbox& outbox);
  void Call(Peer& peer, PeerRequest request, absl::Time now, Outbox& outbox);
  Outcome End(Outcome outcome);

  ReplicaStore& store_;
  const QuorumReadOptions options_;
  const PeerAnswerLimits limits_;
  std::vector<base::KeyId> key_ids_;
  std::vector<Peer> peers_;
  size_t missing_count_;  // Of the peers that it needs.
  size_t spare_count_;    // So many may fail to tell their versions.
  absl::Time deadline_;
  Phase phase_ = Phase::kVersions;
  std::vector<storage::ReadResult> results_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_QUORUM_READ_H_
