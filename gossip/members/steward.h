// Steward: the changes of members that need no command. It founds the first epoch, admits nodes
// that are recovering, makes voters of those that have joined, adds who asks for it, carries
// out what a majority of the voters wants, and has its node elected as the leader.
//
// Every node has one. They take turns, so that they seldom get in each other's way.

#ifndef SLIPSTREAM_GOSSIP_MEMBERS_STEWARD_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_STEWARD_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/types/optional.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/members/address_book.h"
#include "gossip/members/change.h"
#include "gossip/members/epoch.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// What a node knows at one moment.
struct Outlook {
  // Returns the nodes that are present in this epoch, and ready; this one too.
  std::set<NodeId> Ready() const;
  std::set<NodeId> Reachable() const;
  // Returns the node that answers at the address of `seat`, if any; it may be this node.
  absl::optional<Candidate> Holder(const Seat& seat) const;

  const Epoch& epoch;
  const PeerMarks& peer_marks;
  const AddressBook& book;
  const std::map<std::string, Candidate>& outsiders;  // By the endpoint at which they answer.
  Candidate own;
  std::vector<Candidate> applicants = {};
  bool wants_epoch = false;    // The node needs an epoch even if it is alone.
  bool wants_to_lead = false;  // Serial calls wait here for its election.
};

// Returns whether the next epoch may begin a lineage.
Settled SettledOf(const Outlook& outlook);

// Returns the one silent seat whose machine `applicant` is, installed anew; else null.
const Seat* FindInheritance(const Candidate& applicant, const Outlook& outlook);
// FAILED_PRECONDITION if `heir`, a new directory at the address of `seat`, does not get that seat.
absl::Status CheckHeir(const Candidate& heir, const Seat& seat, const Outlook& outlook);

// FAILED_PRECONDITION if `applicant` is not added without a command.
absl::Status CheckApplicant(const Candidate& applicant, const Outlook& outlook);

// Returns the epoch that should follow; none if the present one is right. `cluster_id` is for a
// first one.
absl::optional<Epoch> DueEpoch(const Outlook& outlook, uint64_t cluster_id);

// Returns how many nodes are to try before this one does.
size_t RankOf(const Outlook& outlook);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_STEWARD_H_
