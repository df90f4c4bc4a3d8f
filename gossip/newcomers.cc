#include "gossip/newcomers.h"

#include <algorithm>

namespace slipstream::gossip {

void Newcomers::OnCalled(const Newcomer& node, absl::Duration interval, absl::Time now) {
  if (!callers_.contains(node.node_id)) {
    if (IsMember(node) || callers_.size() == kCallersMax) return;
    callers_[node.node_id] = {.node = node, .interval = gossip_->interval(), .first_call = now};
  }
  Caller& caller = callers_[node.node_id];
  if (interval > absl::ZeroDuration()) {
    caller.node = node;
    caller.interval = interval;
  }
  caller.forget_at = now + kSilentIntervalsMax * caller.interval + kPatience;
  caller.is_newcomer = now - caller.first_call >= kPatience && !MayBeMember(caller);
}

void Newcomers::Tick(absl::Time now) {
  std::erase_if(callers_, [this, now](const auto& entry) {
    return entry.second.forget_at <= now || IsMember(entry.second.node);
  });
}

absl::Time Newcomers::next_tick() const {
  absl::Time next = absl::InfiniteFuture();
  for (const auto& [node_id, caller] : callers_) next = std::min(next, caller.forget_at);
  return next;
}

std::vector<Newcomer> Newcomers::List() const {
  std::vector<Newcomer> newcomers;
  for (const auto& [node_id, caller] : callers_) {
    if (caller.is_newcomer) newcomers.push_back(caller.node);
  }
  return newcomers;
}

bool Newcomers::IsMember(const Newcomer& node) const {
  for (PeerIndex index = 0; index < gossip_->peer_count(); ++index) {
    const PeerView& peer = gossip_->peer(index);
    if (peer.endpoint == node.endpoint) return true;
    if (peer.summary.has_value() && peer.summary->node_id == node.node_id) return true;
  }
  return false;
}

bool Newcomers::MayBeMember(const Caller& caller) const {
  for (PeerIndex index = 0; index < gossip_->peer_count(); ++index) {
    const PeerView& peer = gossip_->peer(index);
    // Another node has answered there while the caller lived.
    if (peer.state == PeerState::kSelf || peer.last_seen > caller.first_call) continue;
    // A member that is down must not hide all newcomers: who replaces it has its name or endpoint.
    const bool is_down = peer.state == PeerState::kUnreachable && peer.summary.has_value();
    if (!is_down || peer.summary->name == caller.node.name) return true;
  }
  return false;
}

}  // namespace slipstream::gossip
