#include "gossip/members/succession.h"

#include <utility>

namespace slipstream::gossip {

void Succession::OnCaughtUp(NodeId node_id, const EpochProgress& before) {
  if (std::exchange(leader_, epoch_.leader) != epoch_.leader) caught_up_.clear();
  const bool is_in_epoch = before.cluster_id == epoch_.cluster_id && before.epoch == epoch_.number;
  if (is_in_epoch && before.is_ready) caught_up_.insert(node_id);
}

bool Succession::Follows(uint64_t sure_term) const {
  const Term* const sure = FindTerm(epoch_, sure_term);
  const Term* const present = FindTerm(epoch_, epoch_.leader.term);
  return sure != nullptr && present != nullptr && present - sure <= 1;
}

absl::optional<std::set<NodeId>> Succession::Missing(uint64_t sure_term) const {
  if (FindTerm(epoch_, sure_term) == nullptr) return absl::nullopt;
  std::set<NodeId> missing;
  for (const auto& [leader, admitted] : epoch_.terms) {
    if (leader.term < sure_term) continue;
    const Seat* const seat = epoch_.SeatOf(leader.node_id);
    if (seat == nullptr || seat->actor != admitted) return absl::nullopt;
    if (leader_ == epoch_.leader && caught_up_.contains(leader.node_id)) continue;
    if (leader.node_id != epoch_.leader.node_id) missing.insert(leader.node_id);
  }
  return missing;
}

const Term* FindTerm(const Epoch& epoch, uint64_t number) {
  for (const Term& term : epoch.terms) {
    if (term.leader.term == number) return &term;
  }
  return nullptr;
}

}  // namespace slipstream::gossip
