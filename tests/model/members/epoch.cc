#include "tests/model/members/epoch.h"

#include <optional>
#include <string>

#include "absl/strings/str_format.h"
#include "tests/model/members/cluster.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/gossip.h"
#include "tests/model/members/property.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {
namespace {

constexpr int kBallotsPerRound = 1000;

std::string Describe(const Epoch& epoch) {
  std::string text;
  for (Host host = 0; host < kHostsMax; ++host) {
    if (!epoch.Has(host)) continue;
    const Epoch::Member& member = epoch.members[host];
    absl::StrAppendFormat(&text, " n%d (%s, actor %d)", host,
                          member.role == Role::kVoter ? "voter" : "non-voter",
                          member.admitted_actor);
  }
  return text;
}

Epoch Successor(const Epoch& epoch) {
  return {.number = epoch.number + 1, .members = epoch.members, .earlier_voters = Voters(epoch)};
}

void Choose(Cluster& cluster, Host host, const Epoch epoch) {
  if (cluster.trace != nullptr) {
    cluster.Trace("n%d has epoch %d chosen:%s", host, epoch.number, Describe(epoch));
  }
  NoteChosen(cluster, epoch);
  Enter(cluster, host, epoch);
}

// Returns the row that `change` leaves, or nothing if the proposer has no ground for it.
std::optional<Epoch::Member> Changed(const Cluster& cluster, Host host, const Change& change) {
  const Node& node = cluster.nodes[host];
  Epoch::Member member = node.epoch.members[change.whom];
  const bool is_member = node.epoch.Has(change.whom);
  if (change.kind != Change::Kind::kAdmit) {
    if (!is_member) return std::nullopt;
    if (change.kind == Change::Kind::kRemove) return Epoch::Member{};
    member.role = member.role == Role::kVoter ? Role::kNonVoter : Role::kVoter;
    return member;
  }
  const Standing standing =
      change.whom == host ? cluster.StandingOf(host) : node.heard[change.whom];
  // A standing of an older epoch may be that of a directory which has been replaced since.
  if (standing.epoch != node.epoch.number) return std::nullopt;
  if (is_member && !standing.is_recovering) return std::nullopt;
  return Epoch::Member{.role = is_member ? member.role : Role::kNonVoter,
                       .node_id = standing.node_id,
                       .admitted_actor = standing.actor};
}

}  // namespace

void Found(Cluster& cluster, int voter_count) {
  Epoch first = Successor(cluster.latest());
  for (Host host = 0; host < kHostsMax; ++host) {
    if (!first.Has(host)) continue;
    first.members[host] = {.role = host < voter_count ? Role::kVoter : Role::kNonVoter,
                           .node_id = cluster.nodes[host].node_id,
                           .admitted_actor = cluster.nodes[host].actor};
  }
  Choose(cluster, 0, first);
}

void Propose(Cluster& cluster, Host host, const Change& change) {
  Node& node = cluster.nodes[host];
  if (node.epoch.number == 0 || !node.epoch.Has(host)) return;
  const std::optional<Epoch::Member> member = Changed(cluster, host, change);
  if (!member.has_value()) return;
  Epoch next = Successor(node.epoch);
  next.members[change.whom] = *member;
  HostSet ready;
  for (Host other = 0; other < kHostsMax; ++other) ready[other] = cluster.IsReady(other);
  if (Voters(next) != Voters(node.epoch) && !IsMajority(ready, Voters(next))) return;
  node.progress.proposal = {.ballot = change.round * kBallotsPerRound + ++cluster.ballot_count,
                            .value = next,
                            .is_prepared = cluster.Breaks(Flaw::kEpochWithoutPrepare)};
}

void StepProposal(Cluster& cluster, Link link) {
  Node& node = cluster.nodes[link.host];
  Node& peer = cluster.nodes[link.peer];
  if (node.progress.proposal.has_value() && link.peer != link.host) Meet(cluster, link);
  // The meeting may have brought a greater epoch.
  if (!node.progress.proposal.has_value() || !node.epoch.Has(link.peer)) return;
  Proposal& proposal = *node.progress.proposal;
  if (proposal.ballot < peer.promised_ballot) return;
  peer.promised_ballot = proposal.ballot;
  if (proposal.is_prepared) {
    cluster.Trace("n%d accepts ballot %d of n%d", link.peer, proposal.ballot, link.host);
    peer.accepted_ballot = proposal.ballot;
    peer.accepted = proposal.value;
  } else if (peer.accepted_ballot > proposal.greatest_accepted_ballot) {
    proposal.greatest_accepted_ballot = peer.accepted_ballot;
    proposal.value = peer.accepted;
  }

  if (cluster.IsReady(link.peer)) proposal.ready.set(link.peer);
  if (cluster.IsRecovering(link.peer)) proposal.recovering.set(link.peer);
  if (cluster.Breaks(Flaw::kRecoveringInMajority)) proposal.ready |= proposal.recovering;
  const Answers answers{.ready = proposal.ready, .others = proposal.recovering};
  if (!answers.AreEnoughOf(Voters(node.epoch))) return;
  if (proposal.is_prepared) {
    Choose(cluster, link.host, proposal.value);
  } else {
    proposal = {.ballot = proposal.ballot, .value = proposal.value, .is_prepared = true};
  }
}

void ProposeToAll(Cluster& cluster, Host host, const Change& change) {
  if (change.whom != host && !cluster.away[change.whom]) {
    Meet(cluster, {.host = host, .peer = change.whom});
  }
  Propose(cluster, host, change);
  for (int phase = 0; phase < 2; ++phase) {
    for (Host peer = 0; peer < cluster.host_count; ++peer) {
      if (!cluster.away[peer]) StepProposal(cluster, {.host = host, .peer = peer});
    }
  }
}

}  // namespace slipstream::model::members
