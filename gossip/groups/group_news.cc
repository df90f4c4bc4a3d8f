#include "gossip/groups/group_news.h"

#include "absl/algorithm/container.h"

namespace slipstream::gossip {

void GroupNews::Post(GroupStanding own, absl::Duration now) {
  absl::MutexLock lock(&mutex_);
  self_ = own.node_id;
  entries_[self_] = {std::move(own), now};
}

void GroupNews::Take(absl::Span<const GroupStanding> told, absl::Duration now) {
  bool has_learned = false;
  {
    absl::MutexLock lock(&mutex_);
    for (const GroupStanding& each : told) has_learned |= Keep(each, now);
  }
  if (has_learned) listener_();
}

bool GroupNews::Keep(const GroupStanding& told, absl::Duration now) {
  if (told.node_id == self_ || told.age >= kMemory) return false;
  const absl::Duration made_at = now - told.age;
  if (const auto found = entries_.find(told.node_id); found != entries_.end()) {
    // An age leaves out the time on the way, so it orders only what no sequence does.
    const Entry& known = found->second;
    const bool is_newer = told.run == known.standing.run ? told.sequence > known.standing.sequence
                                                         : made_at > known.made_at;
    if (!is_newer) return false;
  }
  entries_[told.node_id] = {told, made_at};
  // One place is for this node.
  if (entries_.size() >= kGroupStandingsMax) {
    entries_.erase(absl::c_min_element(entries_, [](const auto& one, const auto& other) {
      return one.second.made_at < other.second.made_at;
    }));
  }
  return true;
}

std::vector<GroupStanding> GroupNews::List(absl::Duration now) const {
  std::vector<GroupStanding> standings;
  absl::MutexLock lock(&mutex_);
  for (const auto& [node_id, entry] : entries_) {
    if (now - entry.made_at >= kMemory) continue;
    // Another thread may have read the clock later, and come here first.
    standings.emplace_back(entry.standing).age =
        now > entry.made_at ? now - entry.made_at : absl::ZeroDuration();
  }
  return standings;
}

}  // namespace slipstream::gossip
