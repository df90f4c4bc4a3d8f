#include "gossip/groups/group_standing.h"

#include "absl/algorithm/container.h"

namespace slipstream::gossip {

const GroupStanding* FindActive(absl::Span<const GroupStanding> standings,
                                absl::string_view group) {
  const GroupStanding* best = nullptr;
  for (const GroupStanding& each : standings) {
    const bool has_claim = each.is_active() || each.successor != 0;
    if (each.group == group && each.is_fresh() && has_claim &&
        (best == nullptr || each.Outranks(*best)))
      best = &each;
  }
  if (best == nullptr || best->is_active()) return best;
  const auto* const named = absl::c_find_if(
      standings, [best](const GroupStanding& each) { return each.node_id == best->successor; });
  return named == standings.end() ? nullptr : named;
}

}  // namespace slipstream::gossip
