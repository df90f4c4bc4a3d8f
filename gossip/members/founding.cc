#include "gossip/members/founding.h"

#include <string>

#include "gossip/members/change.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {
namespace {

// Whether a node that stands at `own` is to enter the cluster of one that stands at `theirs`.
bool GivesWay(const EpochProgress& own, const EpochProgress& theirs) {
  const bool is_applicant = theirs.cluster_id == own.cluster_id && theirs.is_recovering;
  return theirs.epoch != 0 && !is_applicant && (own.epoch == 0 || Yields(own, theirs));
}

bool IsFounderOfJoinList(const Outlook& outlook) {
  bool is_named = false;
  for (const std::string& endpoint : outlook.book.join()) {
    const Member* const member = outlook.peer_marks.members().At(endpoint);
    if (member != nullptr && member->is_self) {
      is_named = true;
      continue;
    }
    // A node that is silent may be a member of the cluster.
    const auto found = outlook.outsiders.find(endpoint);
    if (found == outlook.outsiders.end() || !found->second.progress.is_applying) return false;
    const Candidate& other = found->second;
    const bool comes_first = outlook.epoch.number == 0 && !other.progress.wants_no_vote &&
                             other.summary.node_id < outlook.own.summary.node_id;
    if (comes_first) return false;
  }
  return is_named && !outlook.own.progress.wants_no_vote;
}

}  // namespace

bool AwaitsCluster(const Outlook& outlook) {
  const EpochProgress& own = outlook.own.progress;
  for (const auto& [endpoint, other] : outlook.outsiders) {
    if (outlook.book.IsNamed(endpoint) && GivesWay(own, other.progress)) return true;
  }
  // Any other node enters the epoch of its peers in a moment.
  for (const auto& [node_id, peer] : outlook.peer_marks.present()) {
    if (own.brings_keys && GivesWay(own, peer.heartbeat.progress)) return true;
  }
  return !outlook.book.join().empty() && !IsFounderOfJoinList(outlook);
}

}  // namespace slipstream::gossip
