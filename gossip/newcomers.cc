#include "gossip/newcomers.h"

#include <algorithm>

#include "gossip/peer_table.h"

namespace slipstream::gossip {
namespace {

constexpr absl::Time kPassed = absl::InfiniteFuture();

}  // namespace

void Newcomers::OnCalled(const Newcomer& node, absl::Duration interval, absl::Time now) {
  if (!callers_.contains(node.node_id)) {
    if (gossip_.members().Has(node.node_id) || callers_.size() == kCallersMax) return;
    callers_[node.node_id] = {.node = node, .interval = gossip_.interval()};
  }
  Caller& caller = callers_[node.node_id];
  if (interval > absl::ZeroDuration()) {
    caller.node = node;
    caller.interval = interval;
  }
  if (caller.listed_until == kPassed) caller.first_call = now;
  caller.listed_until = now + kListedIntervals * caller.interval + kPatience;
  caller.counted_until = now + kCountedIntervals * std::max(caller.interval, gossip_.interval());
  caller.is_listed = now - caller.first_call >= kPatience && !MayBeMember(caller);
}

void Newcomers::Tick(absl::Time now) {
  for (auto& [node_id, caller] : callers_) {
    if (caller.listed_until <= now) caller.listed_until = kPassed;
    if (caller.counted_until <= now) caller.counted_until = kPassed;
  }
  std::erase_if(callers_, [this](const auto& each) {
    return (each.second.listed_until == kPassed && each.second.counted_until == kPassed) ||
           gossip_.members().Has(each.first);
  });
}

absl::Time Newcomers::next_tick() const {
  absl::Time next = absl::InfiniteFuture();
  for (const auto& [node_id, caller] : callers_) {
    next = std::min({next, caller.listed_until, caller.counted_until});
  }
  return next;
}

bool Newcomers::any() const {
  return std::any_of(callers_.begin(), callers_.end(),
                     [this](const auto& each) { return Counts(each.first); });
}

bool Newcomers::Counts(NodeId node_id) const {
  const auto caller = callers_.find(node_id);
  return caller != callers_.end() && caller->second.counted_until != kPassed;
}

std::vector<Newcomer> Newcomers::List() const {
  std::vector<Newcomer> newcomers;
  for (const auto& [node_id, caller] : callers_) {
    if (!caller.is_listed || caller.listed_until == kPassed) continue;
    if (gossip_.members().At(caller.node.endpoint) == nullptr) newcomers.push_back(caller.node);
  }
  return newcomers;
}

bool Newcomers::MayBeMember(const Caller& caller) const {
  for (const Member& member : gossip_.members().all()) {
    // Another node has answered there while the caller lived.
    if (member.state == PeerState::kSelf || member.last_seen > caller.first_call) continue;
    // A member that is down must not hide all newcomers: who replaces it has its name or endpoint.
    const bool is_down = member.state == PeerState::kUnreachable && member.summary.has_value();
    if (!is_down || member.summary->name == caller.node.name) return true;
  }
  return false;
}

}  // namespace slipstream::gossip
