// Changes of members as pure functions. Each takes the present epoch and returns a proposal for the
// next one. An error says what the operator can do.

#ifndef SLIPSTREAM_GOSSIP_MEMBERS_CHANGE_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_CHANGE_H_

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/members/epoch.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// A node that has answered, or asked to join.
struct Candidate {
  std::string endpoint;
  NodeSummary summary;
  EpochProgress progress;
};

// FAILED_PRECONDITION if `candidate` cannot become a member of the cluster in which `own` is.
absl::Status CheckCandidate(const Candidate& candidate, const Candidate& own);

// Whether `theirs` describes a member of a different cluster than `own` does.
bool IsOfOtherCluster(const EpochProgress& theirs, const EpochProgress& own);

// Whether a node that has always been alone gives up its cluster for that of `theirs`. Of two such
// nodes, the one with the lower floor yields.
bool Yields(const EpochProgress& own, const EpochProgress& theirs);

// Returns epoch 1. It has a voter if one of `founders` wants a vote.
Epoch Founded(uint64_t cluster_id, absl::Span<const Candidate> founders);

// Returns the epoch after `present`, with the same seats and the same leader.
Epoch Following(const Epoch& present);

// Like Following, but begins a new term in which `leader` leads.
Epoch Elected(const Epoch& present, const NodeSummary& leader);

// Gives `candidate` a new seat with `role`; or, if it has one, that role. A voter stays one where
// it would be joining. FAILED_PRECONDITION beyond kSeatsMax.
absl::StatusOr<Epoch> Added(const Epoch& present, const Candidate& candidate, MemberRole role);

// Removes `seats`. `reachable` has the nodes that can still be asked for their writes.
Epoch Removed(const Epoch& present, const std::set<SeatId>& seats,
              const std::set<NodeId>& reachable);

// Returns `next`, with each node that has lost its seat since `present` marked as expelled.
Epoch Expelled(const Epoch& present, Epoch next);

// Admits the present life of `node` in `seat`.
void Admit(const NodeSummary& node, Seat& seat);

// Gives the name and the role of `seat` to `candidate`. FAILED_PRECONDITION if that is another
// member, or has another member's address.
absl::StatusOr<Epoch> Replaced(const Epoch& present, const Seat& seat, const Candidate& candidate);

// Makes an epoch of `next` that needs no majority of the one before, under a new `cluster_id`.
Epoch Forced(Epoch next, uint64_t cluster_id);

// Whether all members that answer are ready, so that none has yet to merge its keys.
enum class Settled { kNo, kYes };

// The last step in making `next`: gives it `tag`, which is random and not 0, if a seat has changed.
// A lineage begins only if the members are settled, and the epoch brings no further member.
Epoch Tagged(const Epoch& present, Epoch next, uint64_t tag, Settled settled);

// FAILED_PRECONDITION if the voters change, and no majority of the new ones is among `ready`.
absl::Status CheckVoters(const Epoch& present, const Epoch& next, const std::set<NodeId>& ready);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_CHANGE_H_
