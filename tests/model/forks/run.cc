#include "tests/model/forks/run.h"

#include <vector>

#include "tests/model/forks/change.h"
#include "tests/model/forks/cluster.h"
#include "tests/model/forks/entry.h"
#include "tests/model/forks/event.h"
#include "tests/model/forks/fault.h"
#include "tests/model/forks/floor.h"
#include "tests/model/forks/property.h"
#include "tests/model/forks/repair.h"
#include "tests/model/forks/scenario.h"
#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

namespace {

constexpr int kRestRoundCount = 5;

void Hear(Cluster& cluster, Host host, Host peer) {
  const bool is_called = cluster.EpochOf(host).seats[peer].role != Role::kNone ||
                         cluster.EpochOf(peer).seats[host].role != Role::kNone;
  if (host == peer || !is_called || !AreLinked(cluster, host, peer)) return;
  HearEpoch(cluster, host, peer);
  HearFloor(cluster, host, peer);
}

void Review(Cluster& cluster, Host host) {
  ReviewForeignFloor(cluster, host);
  Transfer(cluster, host);
}

void Gossip(Cluster& cluster) {
  for (const Host host : kHosts) {
    for (const Host peer : kHosts) {
      Hear(cluster, host, peer);
      Repair(cluster, host, peer);
    }
    Review(cluster, host);
  }
}

void Apply(Cluster& cluster, const Event& event) {
  const auto [action, host, peer, key] = event;
  switch (action) {
    case Action::kPut:
      return Write(cluster, host, key, Value::kLive);
    case Action::kDelete:
      return Write(cluster, host, key, Value::kTombstone);
    case Action::kStabilize:
      Stabilize(cluster, host);
      return;
    case Action::kCollect:
      Found(cluster, host);
      return Collect(cluster, host);
    case Action::kElect:
      Found(cluster, host);
      return Elect(cluster, host);
    case Action::kAdmit:
      return Admit(cluster, host);
    case Action::kPromote:
      return Promote(cluster, host);
    case Action::kAddVoter:
      Found(cluster, host);
      return Add(cluster, host, peer, Role::kJoining);
    case Action::kAddNonVoter:
      Found(cluster, host);
      return Add(cluster, host, peer, Role::kNonVoter);
    case Action::kRemove:
      return Remove(cluster, host, peer);
    case Action::kHear:
      return Hear(cluster, host, peer);
    case Action::kRepair:
      Hear(cluster, host, peer);
      Repair(cluster, host, peer);
      return Review(cluster, host);
    case Action::kGossip:
      return Gossip(cluster);
    case Action::kCutOff:
      cluster.cut_off.set(host);
      return;
    case Action::kMend:
      cluster.cut_off.reset();
      return;
    case Action::kCopy:
      return MakeCopy(cluster, host);
    case Action::kPutBack:
      return PutBack(cluster, host, Return::kAsItWas);
    case Action::kPutBackWithoutMarks:
      return PutBack(cluster, host, Return::kWithoutMarks);
    case Action::kPutBackClone:
      return PutBack(cluster, host, Return::kAsClone);
    case Action::kWipe:
      return Wipe(cluster, host);
  }
}

void Rest(Cluster& cluster) {
  cluster.cut_off.reset();
  for (int round = 0; round < kRestRoundCount; ++round) {
    for (const Host host : kHosts) {
      if (cluster.nodes[host].epoch != cluster.tip) continue;
      Admit(cluster, host);
      Promote(cluster, host);
    }
    Gossip(cluster);
    Gossip(cluster);
  }
  CheckRest(cluster);
}

}  // namespace

Cluster Play(const Scenario& scenario, const std::vector<Event>& events) {
  Cluster cluster{.scenario = scenario, .knows_tags = scenario.tags == Tags::kAlways};
  for (Node& node : cluster.nodes) node = {.node_id = cluster.Draw(), .actor = cluster.Draw()};
  cluster.copies = cluster.nodes;
  for (const Event& event : events) {
    Apply(cluster, event);
    if (cluster.violation.has_value()) return cluster;
  }
  Rest(cluster);
  return cluster;
}

}  // namespace slipstream::model::forks
