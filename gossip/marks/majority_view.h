// MajorityView: how much of its cluster a node is in touch with, and what those members have. It is
// the part of PeerMarks that watchers need, as a value that may leave the protocol's thread.
#ifndef SLIPSTREAM_GOSSIP_MARKS_MAJORITY_VIEW_H_
#define SLIPSTREAM_GOSSIP_MARKS_MAJORITY_VIEW_H_

#include <cstddef>
#include <vector>

#include "gossip/marks/token.h"

namespace slipstream::gossip {

class PeerMarks;

struct MajorityView {
  // Both numbers count voters only, including this node if it is one.
  size_t member_count = 1;
  size_t reachable_count = 1;
  bool is_voter = true;
  std::vector<Token> marks;  // What each other voter that is reachable has told of its marks.
};

MajorityView ViewOf(const PeerMarks& peer_marks);

// Returns whether the node reaches no majority. A write at `quorum` may then pass it by.
bool IsCutOff(const MajorityView& view);

// Returns the part of `own`, which this node covers, that a majority is known to cover.
Token OnMajority(const MajorityView& view, const Token& own);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_MAJORITY_VIEW_H_
