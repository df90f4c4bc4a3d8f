// Which floors of its peers a node believes. A floor above its stable mark makes a node discard
// keys, so the word of one peer is not enough: that peer may be a clone which has collected
// elsewhere.
#ifndef SLIPSTREAM_GOSSIP_MEMBERS_FLOOR_CHECK_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_FLOOR_CHECK_H_

#include <set>

#include "base/version.h"
#include "gossip/marks/floor.h"
#include "gossip/members/steward.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

struct FloorVerdict {
  Floor believed;
  std::set<NodeId> disputed;  // The node exchanges no records with these members.
};

// `safe_hlc` is the greatest floor that the node takes from any one member: its stable mark, or any
// floor if its own files show that it lacks data.
FloorVerdict JudgeFloors(const Outlook& outlook, base::Hlc safe_hlc);

// Whether a majority of the voters is ready, and no ready member has a floor as high as this
// node's. Then that floor is from elsewhere.
bool HasForeignFloor(const Outlook& outlook);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_FLOOR_CHECK_H_
