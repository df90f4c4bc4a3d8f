// AddressBook: at which endpoint this node calls each member, and what its --peers asks for.
//
// The epoch has one address for each seat, but a host may know the same node by another name, or
// reach it through a relay. So an endpoint of --peers that leads to a member becomes the *alias* of
// that seat, and is called in its place. Aliases also remember the list: an endpoint without one is
// new, and one that has left the list names a member that the operator wants out. A new disk
// does not know the earlier list, so it marks as *inherited* what leads to no member at first.
//
// A seat belongs to a node id. When its address no longer answers with that id and another one
// does, the other becomes its alias too.

#ifndef SLIPSTREAM_GOSSIP_MEMBERS_ADDRESS_BOOK_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_ADDRESS_BOOK_H_

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "gossip/contact.h"
#include "gossip/members/epoch.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

// The seat of an alias that only marks its endpoint as inherited. No epoch has it.
inline constexpr SeatId kInherited = 0;

struct Alias {
  std::string endpoint;
  SeatId seat = 0;  // If the seat is gone, the endpoint is ignored while it stays in --peers.
  bool was_listed = false;

  friend bool operator==(const Alias&, const Alias&) = default;
};

// Not thread-safe; owned by the replica's protocol path.
class AddressBook {
 public:
  // `epoch` and `members` must outlive the book. `join` has the endpoints of --join.
  AddressBook(NodeId own, const Epoch* epoch, const PeerTable* members, std::vector<Alias> aliases,
              std::vector<std::string> join)
      : own_(own),
        epoch_(*epoch),
        members_(*members),
        aliases_(std::move(aliases)),
        join_(std::move(join)),
        is_new_(epoch->number == 0) {}

  // The endpoints of --peers.
  void set_listed(std::vector<std::string> listed) { listed_ = std::move(listed); }
  // Brings the aliases up to date with the epoch, and with who has answered where.
  void Review();
  // What a member says when it calls.
  struct Call {
    std::string endpoint;       // Where it listens.
    bool is_unreached = false;  // This node has failed to call it back for a while.
  };
  void OnCalled(NodeId node_id, const Call& call);
  // The node has entered another cluster.
  void Clear() {
    aliases_.clear();
    is_new_ = true;
  }

  // Returns whom to call: the members, on request those that the epoch has removed, and whoever
  // else is named.
  enum class Formers { kCalled, kLeftOut };
  std::vector<Contact> Contacts(Formers formers) const;
  const std::string& EndpointOf(const Seat& seat) const;
  // Whether the node of `seat` says that it listens where it is called, and has left the address
  // that the epoch has.
  bool HasMoved(const Seat& seat) const;
  // Whether --peers names all voters, and no seat has the address of this node.
  bool ListsAllVoters() const;
  // Whether an endpoint of --peers has led to this node.
  bool ListsSelf() const;
  // Whether --peers or --join names another node.
  bool NamesOthers() const;
  const std::vector<std::string>& join() const { return join_; }

  // Returns the listed endpoints that lead to no member, and never have; but no inherited ones.
  std::vector<std::string> Unknown() const;
  // Whether --peers or --join names `endpoint`.
  bool IsNamed(const std::string& endpoint) const {
    return std::count(join_.begin(), join_.end(), endpoint) > 0 || IsListed(endpoint);
  }
  // Returns the members that have left the list. An empty list asks for nothing.
  std::set<SeatId> Unlisted() const;

  const std::vector<Alias>& aliases() const { return aliases_; }

 private:
  bool IsListed(const std::string& endpoint) const;
  const Alias* AliasOf(SeatId seat) const;
  // Returns the seat of which `endpoint` should be the alias; null if none.
  const Seat* SeatAt(const std::string& endpoint) const;
  void SetAlias(const Seat& seat, const std::string& endpoint);
  void FollowMove(const Seat& seat);
  // Calls `seat`, which has no address, where a node of its name answers with a new directory.
  void LookForHeir(const Seat& seat);
  // Whether `endpoint` has been tried, and has not answered as the node of `seat`.
  bool Misses(const std::string& endpoint, const Seat& seat) const;
  // Whether the endpoint of `seat` is now that of another member, or of this node.
  bool IsDisplaced(const Seat& seat) const;
  bool MayHaveMoved(const Seat& seat) const;
  // Returns the other endpoints at which to look for the node of `seat`.
  std::vector<std::string> Leads(const Seat& seat) const;

  const NodeId own_;
  const Epoch& epoch_;
  const PeerTable& members_;
  std::vector<Alias> aliases_;
  std::map<SeatId, Call> calls_;  // The last call from each member.
  // For each seat, the last endpoint that both was in the epoch and answered this node.
  std::map<SeatId, std::string> agreed_;
  const std::vector<std::string> join_;
  std::vector<std::string> listed_;
  bool is_new_;  // It has yet to review the first epoch that this node knows of its cluster.
};

// Whether `endpoint` has a host such as 0.0.0.0, by which no other machine reaches it.
bool IsWildcard(absl::string_view endpoint);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_ADDRESS_BOOK_H_
