// PeerTable: who the other nodes of the cluster are, where they listen, and whether they answer.
//
// The operator names endpoints. Only an answer from an endpoint tells which node is there, and that
// may change: a node that has lost its disk comes back with a new node id. This class alone ties
// the two together. Every other part keeps what it knows of a member under its node id, and drops
// it when the member has gone.
#ifndef SLIPSTREAM_GOSSIP_PEER_TABLE_H_
#define SLIPSTREAM_GOSSIP_PEER_TABLE_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/contact.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

enum class PeerState {
  kUnknown,      // Not tried yet.
  kReachable,    // Answered the last exchange.
  kUnreachable,  // Did not answer the last exchange.
  kSelf,         // The endpoint leads back to this node.
  // No records move to or from a peer in the next two states.
  kConflict,  // The peer has another node's id, or another machine's address.
  kForeign,   // The peer is in another cluster, or in a fork of this one.
};

struct Member {
  // 0 if it has never answered.
  NodeId node_id() const { return summary.has_value() ? summary->node_id : 0; }
  bool is_reachable() const { return state == PeerState::kReachable; }
  bool is_forked() const { return state == PeerState::kForeign && forked_run == summary->run; }

  // As in Contact.
  std::string endpoint;
  MemberRole role = MemberRole::kVoter;
  SeatId seat = 0;
  NodeId admitted = 0;
  MachineNames machine;

  PeerState state = PeerState::kUnknown;
  absl::Status error;                   // Why the state is neither kReachable nor kSelf.
  absl::optional<NodeSummary> summary;  // The last one heard.
  bool is_self = false;                 // The last answer from the endpoint came from this node.
  absl::optional<absl::Time> last_seen;
  absl::optional<uint64_t> forked_run;  // The NodeSummary::run that was found to be in a fork.
  // How long its exchanges take, up to kRoundTripMax; 0 unless it is reachable. It falls with one
  // quick answer, and rises only with many slow ones.
  absl::Duration round_trip;
};

// The longest supported round-trip time between members.
inline constexpr absl::Duration kRoundTripMax = absl::Seconds(2);

// Returns the timeout of a call that may take `work` at a peer `round_trip` away. Any call may have
// to connect first, as connections have a greatest age: TCP, TLS and HTTP/2 take a round trip each.
inline absl::Duration TimeoutOver(absl::Duration round_trip, absl::Duration work) {
  return work + 4 * round_trip;
}

// Not thread-safe; owned by Gossip. Pointers to members are good until SetContacts.
class PeerTable {
 public:
  PeerTable() = default;
  PeerTable(const PeerTable&) = delete;
  PeerTable& operator=(const PeerTable&) = delete;

  // In the order of the contacts.
  const std::vector<Member>& all() const { return all_; }
  // The same without this node, and without outsiders.
  const std::vector<const Member*>& others() const { return others_; }
  // These return null if there is none. Find returns a member that is reachable, or was the last
  // time that it answered.
  const Member* At(absl::string_view endpoint) const;
  const Member* Find(NodeId node_id) const;
  const Member* FindReachable(NodeId node_id) const;
  // Whether some peer has last answered with `node_id`, even a conflicting or foreign one.
  bool Has(NodeId node_id) const;

  // Whether the address of some seat leads to this node.
  bool HasSeatOfSelf() const;

  // Replaces the contacts, whose endpoints must be distinct. Peers that remain keep their state.
  void SetContacts(const std::vector<Contact>& contacts);
  // The exchange with `endpoint` has been answered after `took`. `own` is this node.
  void OnAnswered(absl::string_view endpoint, const NodeSummary& theirs, const NodeSummary& own,
                  absl::Duration took, absl::Time now);
  void OnSilent(absl::string_view endpoint, const absl::Status& error);
  // Says whether the process that has last answered at `member` is in an epoch of another lineage.
  // That takes effect with its next answer.
  void SetForked(const Member& member, bool is_forked);
  // Stores the summary that `member` has sent in a call of its own.
  void OnHeard(const Member& member, const NodeSummary& theirs);

 private:
  Member& Change(absl::string_view endpoint);
  // Sets the state and the error of `member`, which has just answered.
  void Judge(const NodeSummary& own, Member& member) const;
  void ListOthers();

  std::vector<Member> all_;
  std::vector<const Member*> others_;
  // For look-ups, which the rules make for each member in turn.
  absl::flat_hash_map<absl::string_view, const Member*> by_endpoint_;  // Of `all_`.
  std::vector<std::pair<NodeId, const Member*>> by_node_id_;           // Of `others_`, sorted.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_PEER_TABLE_H_
