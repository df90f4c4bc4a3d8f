// Succession: what the leader of serial calls knows of the writes of the leaders before it.
//
// A term is *sure* if no earlier leader has a write that this term's leader lacks. The unseen
// writes of one leader may take effect late, as they build on all that can be reported. Those of
// two may contradict each other. So a leader rewrites what it reports only while neither its term
// nor the one before is sure. Rules: docs/internals/leader.md.
#ifndef SLIPSTREAM_GOSSIP_MEMBERS_SUCCESSION_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_SUCCESSION_H_

#include <cstdint>
#include <set>

#include "absl/types/optional.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/members/epoch.h"

namespace slipstream::gossip {

// Not thread-safe; owned by the replica's protocol path. `sure_term` is as in EpochProgress.
class Succession {
 public:
  // `epoch` is the node's present one, and must outlive this object.
  explicit Succession(const Epoch* epoch) : epoch_(*epoch) {}

  // A catch-up from `node_id` has ended well. `before` is what that node had told when it began.
  void OnCaughtUp(NodeId node_id, const EpochProgress& before);

  // Whether the present term is `sure_term`, or the next after it.
  bool Follows(uint64_t sure_term) const;
  // Returns the former leaders from which this node, the leader, has yet to catch up to be sure.
  // Returns none if catch-ups cannot make it so.
  absl::optional<std::set<NodeId>> Missing(uint64_t sure_term) const;

 private:
  const Epoch& epoch_;
  Leader leader_;  // The catch-ups were made under this one.
  std::set<NodeId> caught_up_;
};

// Returns null unless `epoch` lists the term of that `number`.
const Term* FindTerm(const Epoch& epoch, uint64_t number);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_SUCCESSION_H_
