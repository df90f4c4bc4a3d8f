#include "tests/model/forks/change.h"

#include <array>

#include "tests/model/forks/cluster.h"
#include "tests/model/forks/entry.h"
#include "tests/model/forks/property.h"
#include "tests/model/forks/repair.h"
#include "tests/model/forks/scenario.h"
#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

namespace {

using Seats = std::array<Seat, kHostCount>;

bool DrawsTag(const Cluster& cluster, const Epoch& present, const Epoch& next) {
  const bool has_changed = next.seats != present.seats;
  if (present.tag == 0) return cluster.knows_tags && !has_changed;
  if (!cluster.Has(Flaw::kAdmissionKeepsTag)) return has_changed;
  return Members(next) != Members(present) || Voters(next) != Voters(present);
}

EpochIndex Append(Cluster& cluster, const Epoch& epoch) {
  cluster.epochs.push_back(epoch);
  return static_cast<EpochIndex>(cluster.epochs.size()) - 1;
}

void Choose(Cluster& cluster, Host host, const Seats& seats) {
  const Epoch present = cluster.EpochOf(host);
  const HostSet voters = Voters(present);
  const HostSet ready = ReadyAround(cluster, host);
  const HostSet acceptors =
      voters & Those([&](Host peer) { return ShareScope(cluster, host, peer); });
  if (!IsMajority(ready, voters) && acceptors != voters) return;

  Epoch next = present;
  ++next.number;
  next.parent = cluster.nodes[host].epoch;
  next.seats = seats;
  if (Voters(next) != voters) {
    if (!IsMajority(ready, Voters(next))) return;
    // The run stays within the promise.
    if (IsPresent(cluster, next.parent) && !IsMajority(Intact(cluster), Voters(next))) return;
  }
  if (DrawsTag(cluster, present, next)) next.tag = cluster.Draw();
  if (next.seats != present.seats || next.tag != present.tag) next.true_tag = cluster.Draw();

  const EpochIndex chosen = Append(cluster, next);
  OnChosen(cluster, chosen);
  for (const Host peer : kHosts) {
    if (acceptors[peer]) Enter(cluster, peer, chosen);
  }
  for (const Host peer : kHosts) {
    if (acceptors[peer]) Transfer(cluster, peer);
  }
}

bool MayBringKeys(const Cluster& cluster, Host host, Host candidate) {
  return cluster.EpochOf(host).tag != 0 && HasRunAlone(cluster, candidate);
}

bool Accepts(const Cluster& cluster, Host host, Host candidate) {
  return MayBringKeys(cluster, host, candidate) ||
         cluster.nodes[candidate].floor <= cluster.nodes[host].floor;
}

}  // namespace

void Found(Cluster& cluster, Host host) {
  Node& node = cluster.nodes[host];
  if (node.epoch != 0 || node.expects_cluster) return;
  const int id = cluster.Draw();
  Epoch first{.cluster_id = id, .number = 1, .tag = cluster.knows_tags ? id : 0, .true_tag = id};
  first.seats[host] = {
      .role = Role::kVoter, .id = id, .node_id = node.node_id, .actor = node.actor};
  node.epoch = node.ready_in = Append(cluster, first);
  node.is_sound = true;
  if (host == 0 && cluster.tip == 0) cluster.tip = node.epoch;
}

void Elect(Cluster& cluster, Host host) {
  const Seats seats = cluster.EpochOf(host).seats;
  if (IsReady(cluster, host)) Choose(cluster, host, seats);
}

void Admit(Cluster& cluster, Host host) {
  const HostSet ready = ReadyAround(cluster, host);
  if (!HasSeat(cluster, host) || (ready.any() && !ready[host])) return;
  Seats seats = cluster.EpochOf(host).seats;
  for (const Host peer : kHosts) {
    Seat& seat = seats[peer];
    const Node& holder = cluster.nodes[peer];
    if (seat.role == Role::kNone || !ShareScope(cluster, host, peer) || IsAdmitted(cluster, peer))
      continue;
    if (seat.node_id != holder.node_id) {
      if (ready.any() && !Accepts(cluster, host, peer)) continue;
      if (!cluster.Has(Flaw::kHeirMayMerge)) seat.may_merge = false;
    }
    seat.node_id = holder.node_id;
    seat.actor = holder.actor;
  }
  if (seats != cluster.EpochOf(host).seats) Choose(cluster, host, seats);
}

void Promote(Cluster& cluster, Host host) {
  const HostSet ready = ReadyAround(cluster, host);
  Seats seats = cluster.EpochOf(host).seats;
  for (const Host peer : kHosts) {
    if (!ready[peer]) continue;
    Seat& seat = seats[peer];
    if (seat.role == Role::kJoining) seat.role = Role::kVoter;
    seat.may_merge = false;
    seat.invited = 0;
  }
  if (ready[host] && seats != cluster.EpochOf(host).seats) Choose(cluster, host, seats);
}

void Add(Cluster& cluster, Host host, Host candidate, Role role) {
  const Epoch& present = cluster.EpochOf(host);
  const bool may_grow = cluster.scenario.copies == Copies::kOfOnlyMembers
                            ? cluster.nodes[host].epoch == cluster.tip
                            : present.cluster_id == cluster.epochs[cluster.tip].cluster_id;
  if (!may_grow || !IsReady(cluster, host) || Members(present)[candidate]) return;
  if (!AreLinked(cluster, host, candidate) || !Accepts(cluster, host, candidate)) return;
  const Node& node = cluster.nodes[candidate];
  Seats seats = present.seats;
  seats[candidate] = {.role = role,
                      .id = cluster.Draw(),
                      .node_id = node.node_id,
                      .actor = node.actor,
                      .may_merge = MayBringKeys(cluster, host, candidate),
                      .invited = HasRunAlone(cluster, candidate) ? node.node_id : 0};
  Choose(cluster, host, seats);
}

void Remove(Cluster& cluster, Host host, Host member) {
  Seats seats = cluster.EpochOf(host).seats;
  if (!IsReady(cluster, host) || seats[member].role == Role::kNone) return;
  seats[member] = {};
  Choose(cluster, host, seats);
}

}  // namespace slipstream::model::forks
