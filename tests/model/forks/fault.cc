#include "tests/model/forks/fault.h"

#include "tests/model/forks/cluster.h"
#include "tests/model/forks/property.h"
#include "tests/model/forks/scenario.h"
#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

namespace {

bool IsByItself(const Cluster& cluster, Host host) {
  return cluster.nodes[host].epoch == 0 || IsOnlyMember(cluster, host);
}

// Returns whether `directory` has taken the place of the one at `host`.
bool Replace(Cluster& cluster, Host host, Node directory) {
  const Epoch& tip = cluster.epochs[cluster.tip];
  if (!IsMajority(Intact(cluster).reset(host), Voters(tip))) return false;
  if (cluster.scenario.tags == Tags::kAfterUpgrade && tip.tag == 0) {
    // The upgrade comes instead of the first accident.
    cluster.knows_tags = true;
    return false;
  }
  if (cluster.scenario.tags == Tags::kDuringUpgrade) cluster.knows_tags = true;
  ++cluster.coverage.loss_count;
  directory.actor = cluster.Draw();
  directory.has_lost = true;
  cluster.nodes[host] = directory;
  return true;
}

}  // namespace

void MakeCopy(Cluster& cluster, Host host) {
  if (cluster.scenario.copies == Copies::kOfOnlyMembers && !IsByItself(cluster, host)) return;
  cluster.copies[host] = cluster.nodes[host];
}

void PutBack(Cluster& cluster, Host host, Return how) {
  if (!Replace(cluster, host, cluster.copies[host])) return;
  Node& node = cluster.nodes[host];
  const Copies copies = cluster.scenario.copies;
  const bool may_keep_marks = copies >= Copies::kUnnoticed || IsByItself(cluster, host);
  if (how == Return::kWithoutMarks || !may_keep_marks) node.is_sound = false;
  if (how == Return::kAsClone && copies == Copies::kClones && node.is_sound && !node.is_pristine) {
    node.stable = node.floor = cluster.Draw();
  }
}

void Wipe(Cluster& cluster, Host host) { Replace(cluster, host, {.node_id = cluster.Draw()}); }

}  // namespace slipstream::model::forks
