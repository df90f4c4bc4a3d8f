#include "gossip/marks/cluster_view.h"

#include <algorithm>
#include <functional>

#include "base/version.h"
#include "gossip/marks/level.h"
#include "gossip/marks/roster.h"

namespace slipstream::gossip {

ClusterView ViewOf(const Roster& roster) {
  ClusterView view{.member_count = roster.member_count()};
  for (const auto& [endpoint, member] : roster.members()) {
    if (member.contact.is_reachable) ++view.reachable_count;
    if (member.standing.has_value()) view.marks.push_back(member.marks);
  }
  return view;
}

bool IsCutOff(const ClusterView& view) {
  return view.reachable_count < MembersNeeded(Level::kQuorum, view.member_count);
}

Token OnMajority(const ClusterView& view, const Token& own) {
  const size_t peer_count = MembersNeeded(Level::kQuorum, view.member_count) - 1;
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
