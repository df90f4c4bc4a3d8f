// The founding, and the Paxos that chooses each later epoch. The state transfer is in repair.h.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_EPOCH_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_EPOCH_H_

#include "tests/model/members/cluster.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

// Chooses epoch 1, of the nodes that `--peers` lists. Host 0 enters it, and the others when they
// hear of it. The first `voter_count` founders are its voters.
void Found(Cluster& cluster, int voter_count);

struct Change {
  // kAdmit adds a non-voter, or names the directory and actor of a member that is recovering.
  enum class Kind { kAdmit, kRemove, kSwitchRole };

  Kind kind = Kind::kAdmit;
  Host whom = 0;
  int round = 0;  // A ballot beats all of lower rounds.
};

// Begins to propose the next epoch, unless the change is refused. Any member may propose.
void Propose(Cluster& cluster, Host host, const Change& change);
// Asks one peer, or the host itself, in the present phase of the host's proposal.
void StepProposal(Cluster& cluster, Link link);
// Proposes, and asks all that are not away in both phases.
void ProposeToAll(Cluster& cluster, Host host, const Change& change);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_EPOCH_H_
