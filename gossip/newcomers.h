// Newcomers: the nodes that have this one among their peers, and are not among its own.
//
// Peers are endpoints and callers are node ids, and only an answer from an endpoint ties the two
// together. So an unknown caller may be a member that has not answered yet, was replaced, or can be
// reached one way only. The list serves two readers, who must err in opposite directions:
// * Marks must not rise over writes that such a node may still bring. For them each unknown caller
//   counts at once, and for a long time.
// * The operator is told to add a node. So one is listed only when each peer is known to be
// somebody
//   else, and only while it keeps calling.
#ifndef SLIPSTREAM_GOSSIP_NEWCOMERS_H_
#define SLIPSTREAM_GOSSIP_NEWCOMERS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "gossip/gossip.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

struct Newcomer {
  NodeId node_id = 0;
  std::string name;
  std::string endpoint;  // Where it can be reached; its host alone if it does not say.
};

// Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class Newcomers {
 public:
  // How long a node must have called before it is listed, as the hosts of a cluster are
  // reconfigured one after the other.
  static constexpr absl::Duration kPatience = absl::Seconds(3);
  // After a call, a node stays listed for this many of its gossip intervals, plus kPatience.
  static constexpr int kListedIntervals = 5;
  // After a call, a node counts for this many gossip intervals: its own or this node's, whichever
  // are longer.
  static constexpr int kCountedIntervals = 10;
  // The limit on remembered callers; further ones are ignored until there is room.
  static constexpr size_t kCallersMax = 64;

  // `gossip` must outlive this object.
  explicit Newcomers(const Gossip* gossip) : gossip_(*gossip) {}

  // Another node has asked for an exchange, as it does every `interval`. 0: it asks out of turn;
  // then what it said before stands.
  void OnCalled(const Newcomer& node, absl::Duration interval, absl::Time now);
  // Forgets the callers that have become members or have stopped calling.
  void Tick(absl::Time now);
  // The earliest time at which Tick has something to do.
  absl::Time next_tick() const;

  // Whether some unknown caller counts, and whether this one does.
  bool any() const;
  bool Counts(NodeId node_id) const;
  // Returns the newcomers to report to the operator, ordered by node id.
  std::vector<Newcomer> List() const;

 private:
  struct Caller {
    Newcomer node;
    absl::Duration interval;
    absl::Time first_call;
    // Each of these deadlines is set to the infinite future once it has passed.
    absl::Time listed_until = absl::InfiniteFuture();
    absl::Time counted_until = absl::InfiniteFuture();
    bool is_listed = false;  // As of its last call: it may have been replaced since.
  };

  bool MayBeMember(const Caller& caller) const;

  const Gossip& gossip_;
  std::map<NodeId, Caller> callers_;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_NEWCOMERS_H_
