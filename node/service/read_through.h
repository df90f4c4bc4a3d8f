// ReadThrough: the repair of a few keys on a node with a debt, ahead of the repair of all.
// Afterwards the node's own copy of them is as good as if the debt were paid.
//
// It asks each source for versions, and fetches what is newer there. On a stale node it also
// discards what a source has deleted and forgotten, by the rule of the full repair. It ends when
// the sources that have got through have all that is owed, unless a fetch from another is under
// way. It changes nothing on a source.
#ifndef SLIPSTREAM_NODE_SERVICE_READ_THROUGH_H_
#define SLIPSTREAM_NODE_SERVICE_READ_THROUGH_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/marks/debt.h"
#include "gossip/marks/token.h"
#include "node/messages/peer_answer.h"
#include "node/messages/peer_messages.h"
#include "node/repair/fetcher.h"
#include "node/replica/calls.h"
#include "node/replica/cluster_view.h"
#include "node/replica/replica_types.h"
#include "node/store/replica_store.h"

namespace slipstream::node {

struct ReadThroughOptions {
  std::vector<base::KeyId> key_ids;  // No more than kFetchKeyIdsMax.
  absl::Duration timeout;
  absl::Duration answer_timeout;  // For each single answer of a member.
};

// Not thread-safe. Its calls wait for the disk; `now` is the wall clock.
class ReadThrough {
 public:
  enum class Result {
    kRepaired,
    kScopeChanged,  // The epoch or the floor is changing, so another try may succeed.
    kUnanswered,    // Too few sources have told their versions in time.
  };
  // UNAVAILABLE (NODE_STALE) if the node has learnt that its copy is out of date, and could not
  // mend it. Other errors are those of whoever runs it.
  using Outcome = absl::StatusOr<Result>;

  // `store` must outlive this object. `sources` has at least one peer.
  ReadThrough(ReplicaStore* store, const ReadSources& sources, ReadThroughOptions options,
              const PeerAnswerLimits& limits);

  // As the methods of QuorumRead.
  absl::optional<Outcome> Start(absl::Time now, Outbox& outbox);
  absl::optional<Outcome> OnReply(CallId call_id, absl::StatusOr<PeerResponse> response,
                                  absl::Time now, Outbox& outbox);

 private:
  struct Source {
    std::string endpoint;
    base::ActorId actor;
    gossip::Token marks;
    FetchBatch to_fetch = {};
    bool has_told = false;  // Its versions have arrived.
    bool is_over = false;
    bool is_through = false;
  };

  template <typename Request>
  void Call(Source& source, Request request, absl::Time now);
  absl::Status Take(const ReadVersionsResponse& told, absl::Time now, Source& source);
  absl::Status Take(FetchRecordsResponse records, absl::Time now, Source& source);
  absl::Status DiscardForgotten(const ReadVersionsResponse& told, absl::Time now);
  // `status` says whether `source` has got through.
  void End(Source& source, const absl::Status& status);
  bool IsRepaired() const;
  // Ends a step: returns the outcome, or else appends its calls to `outbox`.
  absl::optional<Outcome> Conclude(Outbox& outbox);

  ReplicaStore& store_;
  const ReadThroughOptions options_;
  PeerAnswerLimits limits_;  // With the scope of the sources.
  std::vector<Source> sources_;
  const std::vector<gossip::MemberWrites> owed_;
  bool has_scope_changed_ = false;
  absl::Status shortfall_;  // Why a source that has told its versions did not get through.
  absl::Time deadline_;
  Calls calls_;
  absl::optional<Conversation> conversation_{&calls_};  // None once it is over.
  absl::optional<Outcome> outcome_;                     // Kept until Conclude returns it.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_READ_THROUGH_H_
