#include "gossip/marks/majority_view.h"

#include <algorithm>
#include <cstddef>
#include <functional>

#include "base/version.h"
#include "gossip/marks/level.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

MajorityView ViewOf(const PeerMarks& peer_marks) {
  MajorityView view{.member_count = peer_marks.voter_count(),
                    .reachable_count = peer_marks.is_voter() ? 1U : 0U,
                    .is_voter = peer_marks.is_voter()};
  for (const Member* const member : peer_marks.members().others()) {
    if (member->role != MemberRole::kVoter || !member->is_reachable()) continue;
    ++view.reachable_count;
    if (const PeerMarks::Peer* const peer = peer_marks.Find(*member))
      view.marks.push_back(peer->marks);
  }
  return view;
}

bool IsCutOff(const MajorityView& view) {
  return view.reachable_count < MembersNeeded(Level::kQuorum, view.member_count);
}

Token OnMajority(const MajorityView& view, const Token& own) {
  const size_t peer_count =
      MembersNeeded(Level::kQuorum, view.member_count) - (view.is_voter ? 1 : 0);
  if (peer_count == 0) return own;
  Token spread;
  if (view.marks.size() < peer_count) return spread;
  std::vector<base::Hlc> hlcs;
  for (const base::Version& mark : own) {
    hlcs.clear();
    for (const Token& marks : view.marks) hlcs.push_back(marks.Of(mark.actor));
    std::sort(hlcs.begin(), hlcs.end(), std::greater<>());
    spread.Add(base::Version{std::min(mark.hlc, hlcs[peer_count - 1]), mark.actor});
  }
  return spread;
}

}  // namespace slipstream::gossip
