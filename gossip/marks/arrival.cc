#include "gossip/marks/arrival.h"

#include "absl/strings/str_cat.h"
#include "gossip/marks/vote_check.h"

namespace slipstream::gossip {

void Arrival::OnMet(const std::string& endpoint, const Token& heads) {
  if (has_arrived_) return;
  met_with_[endpoint] = heads;
  exhausted_.erase(endpoint);
}

void Arrival::OnPassAnswered(const std::string& endpoint, const absl::Status& status) {
  // A key in quarantine, or a record that is held back, fails every pass until somebody mends it.
  if (absl::IsDataLoss(status) || absl::IsUnavailable(status)) exhausted_.insert(endpoint);
}

void Arrival::Review(absl::Time now) {
  if (has_arrived_) return;
  if (!started_at_.has_value()) started_at_ = now;
  const absl::Duration uptime = now - *started_at_;
  const auto& members = roster_.members();
  std::erase_if(met_with_, [&](const auto& each) { return !members.contains(each.first); });
  std::erase_if(exhausted_, [&](const auto& each) { return !members.contains(each); });
  awaited_.clear();
  bool reaches_any = false;
  for (const auto& [endpoint, member] : members) {
    reaches_any = reaches_any || member.contact.is_reachable;
    if (awaited_.empty()) awaited_ = AwaitedOf(endpoint, member, uptime);
  }
  const bool is_searching = !members.empty() && !reaches_any && uptime < kSearchTime;
  if (awaited_.empty() && is_searching) awaited_ = "it reaches no peer yet";
  // A node that may be empty, and is cut off, has its filling still before it.
  if (awaited_.empty() && (reaches_any || roster_.votes())) has_arrived_ = true;
  next_review_ = absl::InfiniteFuture();
  for (const absl::Duration limit : {kCallBackTime, kSearchTime}) {
    if (!has_arrived_ && uptime < limit) next_review_ = *started_at_ + limit;
  }
}

std::string Arrival::AwaitedOf(const std::string& endpoint, const Roster::Member& member,
                               absl::Duration uptime) const {
  if (!member.standing.has_value()) {
    const bool is_pending = !member.contact.is_tried && uptime < kCallBackTime;
    return is_pending ? absl::StrCat("it is calling ", endpoint) : "";
  }
  const bool owes_round = !ledger_.votes() && round_.Needs(endpoint);
  const bool lacks_writes = !ledger_.Covers(met_with_.at(endpoint));
  if ((owes_round || lacks_writes) && !exhausted_.contains(endpoint)) {
    return absl::StrCat("it is catching up with ", endpoint);
  }
  // A peer with other --peers may never call.
  if (uptime < kCallBackTime && !Reaches(*member.standing, actor_) &&
      member.standing->member_count == roster_.member_count()) {
    return absl::StrCat(endpoint, " does not reach it yet");
  }
  return "";
}

}  // namespace slipstream::gossip
