#include "tests/model/members/cluster.h"

#include <optional>
#include <utility>

#include "tests/model/members/flaw.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

bool Cluster::IsRecovering(Host host) const {
  const Node& node = nodes[host];
  return node.has_doubt && node.epoch.members[host].admitted_actor != node.actor;
}

bool Cluster::IsNamed(Host host) const {
  const Node& node = nodes[host];
  return node.epoch.Has(host) && node.epoch.members[host].node_id == node.node_id;
}

bool Cluster::IsReady(Host host) const {
  const Node& node = nodes[host];
  return IsAdmitted(host) && node.transferred_in == node.epoch.number && !IsStale(host);
}

bool Cluster::Votes(Host host) const {
  if (nodes[host].epoch.members[host].role != Role::kVoter) return false;
  return Breaks(Flaw::kVoteBeforeTransfer) ? IsAdmitted(host) : IsReady(host);
}

Standing Cluster::StandingOf(Host host) const {
  const Node& node = nodes[host];
  return {.epoch = node.epoch.number,
          .node_id = node.node_id,
          .actor = node.actor,
          .is_recovering = IsRecovering(host),
          .is_stale = IsStale(host),
          .is_ready = IsReady(host),
          .votes = Votes(host),
          .marks = node.marks,
          .stable_mark = node.stable_mark,
          .horizon = WallClock(host)};
}

bool Cluster::IsOlder(WriteId a, WriteId b) const {
  return std::pair(writes[a].hlc, writes[a].actor) < std::pair(writes[b].hlc, writes[b].actor);
}

bool Cluster::Covers(const Node& node, WriteId id) const {
  const Write& write = writes[id];
  return write.hlc <= node.marks[write.actor] || write.hlc <= node.floor;
}

bool Cluster::IsCollectable(const Node& node, const Record& record) const {
  const Write& write = writes[record.id];
  if (record.id == 0 || write.hlc > node.floor) return false;
  const bool is_expired = write.expiry != 0 && write.expiry <= node.horizon;
  return write.deletes || record.is_discarded || is_expired;
}

bool Cluster::Yields(const Node& node, WriteId id) const {
  const Record& entry = node.entries[writes[id].key];
  return IsOlder(entry.id, id) || IsCollectable(node, entry);
}

bool Cluster::Bears(HostSet voters, std::optional<Host> also_lost) const {
  HostSet whole;
  for (Host host = 0; host < kHostsMax; ++host) {
    whole[host] = nodes[host].is_settled && host != also_lost;
  }
  return voters.count() == 2 ? (voters & whole).any() : IsMajority(whole, voters);
}

void Cluster::Report(Violation found) {
  if (violation.has_value() || (has_lost_too_much && found != Violation::kNoRest)) return;
  Trace("Violation: %s", InWords(found));
  violation = found;
}

HostSet Voters(const Epoch& epoch) {
  HostSet voters;
  for (Host host = 0; host < kHostsMax; ++host) {
    voters[host] = epoch.members[host].role == Role::kVoter;
  }
  return voters;
}

bool IsMajority(HostSet some, HostSet all) { return 2 * (some & all).count() > all.count(); }

bool Answers::AreEnoughOf(HostSet voters) const {
  return IsMajority(ready, voters) || ((ready | others) & voters) == voters;
}

}  // namespace slipstream::model::members
