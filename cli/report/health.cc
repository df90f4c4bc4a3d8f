#include "cli/report/health.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "cli/report/connection_error.h"
#include "cli/report/epoch_report.h"
#include "cli/report/fleet_report.h"
#include "cli/report/mirror_report.h"
#include "cli/report/redis_report.h"
#include "cli/report/rollout_report.h"
#include "cli/report/verdict.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/text.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

using NodeRoot = v1::RootResponse::NodeRoot;

// How the error of a node begins that answers, and is no member beside the others. What follows
// says why, and what to do.
constexpr absl::string_view kRefusal = "FAILED_PRECONDITION: ";
// Fewer bytes of deleted keys are no reason to give up a member and the writes that it has taken.
constexpr uint64_t kWaitingBytesMin = 1 << 20;

// "all 3 members are up", "2 of 3 members are up"
std::string DescribeMembers(int up_count, int count) {
  if (count == 1) return "the only member is up";
  if (up_count == count) return absl::StrCat("all ", count, " members are up");
  return absl::StrCat(up_count, " of ", count, " members ", up_count == 1 ? "is" : "are", " up");
}

// Returns what the node knows of the member at `endpoint`; an empty message if nothing.
const v1::Member& MemberAt(absl::string_view endpoint, const v1::MembersResponse& members) {
  for (const v1::Member& member : members.members()) {
    if (member.endpoint() == endpoint) return member;
  }
  return v1::Member::default_instance();
}

// Completes the roots by what the node knows from gossip. While its own tree settles it asks
// nobody, and a member that is busy with settling may be too late with its answer.
v1::RootResponse CompleteRoots(const NodeAnswers& answers) {
  v1::RootResponse roots = answers.roots;
  const bool asked_nobody = roots.nodes_size() == 1 && IsSettling(roots.nodes(0));
  for (const v1::Member& member : answers.members.members()) {
    if (member.self() || member.role() == v1::MEMBER_ROLE_OUTSIDE) continue;
    const bool is_settling = member.reachable() && member.root().empty();
    if (asked_nobody) {
      NodeRoot& node = *roots.add_nodes();
      node.set_name(member.name());
      node.set_endpoint(member.endpoint());
      node.set_root(member.root());
      node.set_reachable(member.reachable() && !is_settling);
      node.set_settling(is_settling);
      node.set_error(member.error());
    } else if (is_settling) {
      for (NodeRoot& node : *roots.mutable_nodes()) {
        const bool is_late = absl::StartsWith(node.error(), "DEADLINE_EXCEEDED");
        if (node.endpoint() == member.endpoint() && is_late) node.set_settling(true);
      }
    }
  }
  return roots;
}

std::string Summarize(const v1::RootResponse& roots, const Verdict& verdict) {
  if (roots.nodes().empty()) {
    return "the node is up; whether the copies agree is not known, as it gave no root in time";
  }
  int up_count = 0;
  std::vector<std::string> settling;
  for (const NodeRoot& node : roots.nodes()) {
    up_count += node.reachable() || IsSettling(node) ? 1 : 0;
    if (IsSettling(node)) settling.push_back(NameOf(node));
  }
  const std::string members = DescribeMembers(up_count, roots.nodes_size());
  if (roots.settling_bucket_count() > 0) {
    return absl::StrCat(
        members, "; whether they agree shows when this one has worked out its root (",
        DescribeSettled(roots.settling_bucket_count(), roots.bucket_count()), " done)");
  }
  if (!settling.empty()) {
    return absl::StrCat(
        members, "; whether they agree shows when ", absl::StrJoin(settling, ", "),
        settling.size() == 1 ? " has worked out its root" : " have worked out their roots");
  }
  if (!verdict.common_root.empty()) {
    return absl::StrCat(members, up_count == 1 ? ", with " : " and agree on ", verdict.common_root);
  }
  if (verdict.agreement == Agreement::kRecent) {
    return absl::StrCat(members, " and ", DescribeRecent(roots));
  }
  if (verdict.agreement == Agreement::kMoving) {
    return absl::StrCat(members, "; writes are under way, so that their roots differ all the time");
  }
  if (verdict.agreement == Agreement::kSilence) {
    return absl::StrCat(members, "; their roots differ, which is usual while clients write");
  }
  return absl::StrCat(members, ", but do not agree");
}

// Returns the members as the node knows them from gossip, for when it has given no roots.
v1::RootResponse RootsByGossip(const v1::MembersResponse& members) {
  v1::RootResponse roots;
  for (const v1::Member& member : members.members()) {
    if (member.self()) continue;
    NodeRoot& node = *roots.add_nodes();
    node.set_name(member.name());
    node.set_endpoint(member.endpoint());
    node.set_reachable(member.reachable());
    node.set_error(member.error());
  }
  return roots;
}

void AddSilentMembers(const NodeAnswers& answers, Health& health) {
  const v1::RootResponse roots =
      answers.roots.nodes().empty() ? RootsByGossip(answers.members) : answers.roots;
  for (const NodeRoot& node : roots.nodes()) {
    const v1::Member& member = MemberAt(node.endpoint(), answers.members);
    if (node.reachable() || IsSettling(node) || member.role() == v1::MEMBER_ROLE_OUTSIDE) continue;
    const std::string& name = member.member_name().empty() ? node.name() : member.member_name();
    const std::string who = name.empty()
                                ? Escape(node.endpoint())
                                : absl::StrCat(Escape(name), " (", Escape(node.endpoint()), ")");
    if (absl::string_view reason = node.error(); absl::ConsumePrefix(&reason, kRefusal)) {
      health.tasks.push_back(absl::StrCat(who, " answers, but is left out: ", Escape(reason)));
      continue;
    }
    const std::string why =
        node.error().empty() ? "no answer yet" : ExplainConnectionFailure(node.error());
    const std::string silence =
        member.has_last_seen_ms_ago()
            ? absl::StrCat(" has not answered for ",
                           DescribeDuration(absl::Milliseconds(member.last_seen_ms_ago())))
            : " has never answered";
    const std::string fact = absl::StrCat(who, silence, ": ", why, ". ");
    if (member.role() == v1::MEMBER_ROLE_NON_VOTER) {
      health.remarks.push_back(absl::StrCat(fact, "It is a non-voter, so no level needs it."));
    } else {
      health.tasks.push_back(absl::StrCat(
          fact, AdviceForMember(why, member.has_last_seen_ms_ago(), member.member_name())));
    }
  }
}

// Of a node that --peers names beside the members.
void AddOutsider(const v1::Member& member, Health& health) {
  const std::string endpoint = Escape(member.endpoint());
  const std::string fact = absl::StrCat("--peers names ", endpoint, ", which is no member. ");
  if (member.reachable()) {
    health.tasks.push_back(absl::StrCat(fact, "It is running: add it with slipctl member add ",
                                        endpoint, ", or stop it."));
  } else {
    health.remarks.push_back(absl::StrCat(fact, "It may be taken out of that list."));
  }
}

void AddPhase(const v1::Member& member, Health& health) {
  const absl::string_view phase = DescribePhase(member.phase());
  if (phase.empty()) return;
  const std::string fact = absl::StrCat(NameOf(member), " ", phase, ". ");
  if (member.role() == v1::MEMBER_ROLE_VOTER) {
    health.tasks.push_back(
        absl::StrCat(fact, "Stop no other voter before slipctl member list shows it as ready."));
  } else {
    health.remarks.push_back(absl::StrCat(fact, "No level waits for it."));
  }
}

void AddEpoch(const NodeAnswers& answers, Health& health) {
  const v1::EpochStatus& epoch = answers.status.epoch();
  for (const std::string& problem : epoch.problems()) health.tasks.push_back(Escape(problem));
  for (const std::string& remark : epoch.remarks()) health.remarks.push_back(Escape(remark));
  if (epoch.role() == v1::MEMBER_ROLE_OUTSIDE) {
    if (!epoch.problems().empty()) return;
    health.tasks.push_back(absl::StrCat(
        "This node is no member, and refuses clients. Stop it, or ask a member to add it: slipctl "
        "member add ",
        Escape(answers.status.endpoint())));
    return;
  }
  for (const v1::Member& member : answers.members.members()) {
    if (member.role() == v1::MEMBER_ROLE_OUTSIDE) {
      AddOutsider(member, health);
    } else {
      AddPhase(member, health);
    }
  }
}

void AddCollection(const v1::CollectionStatus& collection, Health& health) {
  if (!collection.unconfirmed_file().empty()) {
    const std::string file = Escape(collection.unconfirmed_file());
    health.tasks.push_back(absl::StrCat(
        "This node was stale, and has set aside writes of its own that no other member had "
        "confirmed. Store them again with slipctl import ",
        file, " if they are wanted, and delete that file."));
  }
  if (collection.waiting_key_count() == 0 || collection.holders().empty()) return;
  std::vector<std::string> overdue;
  for (const v1::CollectionStatus::Holder& holder : collection.holders()) {
    if (holder.away_ms() > collection.grace_ms()) overdue.push_back(Escape(holder.name()));
  }
  if (overdue.empty() || collection.waiting_bytes() < kWaitingBytesMin) {
    health.remarks.push_back(absl::StrCat(DescribeHolders(collection), "."));
    return;
  }
  health.tasks.push_back(absl::StrCat(
      DescribeHolders(collection), ". They take ", FormatBytes(collection.waiting_bytes()),
      ". Bring ", absl::StrJoin(overdue, ", "), " back, or release them: slipctl member remove ",
      absl::StrJoin(overdue, " "),
      ". A removal leaves behind the writes that only a removed member has."));
}

void AddDifference(const NodeAnswers& answers, const Verdict& verdict,
                   std::vector<std::string>& tasks) {
  if (answers.roots.nodes().empty() && answers.members.members_size() != 1) {
    tasks.push_back(
        "Whether all members are up and agree could not be found out in time. Ask again with a "
        "longer --timeout, or when the node is less busy.");
  }
  if (verdict.agreement == Agreement::kDifferent && !answers.roots.nodes().empty()) {
    tasks.push_back(
        absl::StrCat(verdict.text,
                     ". Repair starts by itself; slipctl wait --converged tells when it is done."));
  }
  if (verdict.agrees()) return;
  for (const v1::Member& member : answers.members.members()) {
    if (!member.reachable() || member.error().empty()) continue;
    tasks.push_back(absl::StrCat("The last repair with ", Escape(member.name()),
                                 " failed: ", ExplainConnectionFailure(member.error()),
                                 ". It is tried again; if this stays, read the logs of both."));
  }
  const uint64_t held_back_count = answers.status.repair().held_back_record_count();
  if (held_back_count > 0) {
    tasks.push_back(
        absl::StrCat("Since it started, this node has held back ",
                     FormatCount(held_back_count, "record", "records"),
                     " from over a minute in the future. Set the clocks of all members right."));
  }
}

void AddDamage(const NodeAnswers& answers, std::vector<std::string>& tasks) {
  const uint64_t count = answers.status.damaged_key_count();
  if (count == 0) return;
  const bool alone = answers.members.members_size() <= 1;
  std::vector<std::string> keys;
  for (const std::string& key : answers.status.damaged_keys()) keys.push_back(Quote(key));
  tasks.push_back(absl::StrCat(FormatCount(count, "key is", "keys are"),
                               " damaged on this node's disk and not served. "));
  if (!answers.status.mirrors().empty()) {
    absl::StrAppend(&tasks.back(),
                    "A mirror fetches those that the hub has; check the disk. Put the others "
                    "again: without --keep, a delete would also remove the hub's copy.",
                    keys.empty() ? "" : " Among them: ", absl::StrJoin(keys, ", "));
    return;
  }
  tasks.back() += alone ? "Nobody else has a copy: restore a snapshot, or put the values again."
                        : "Repair fetches a copy from another member; check the disk.";
  if (keys.empty() && alone) {
    absl::StrAppend(&tasks.back(),
                    " To give up what cannot even be named, stop the node, remove the file index "
                    "from its data directory, and start it once with --accept-data-loss.");
  }
  if (keys.empty() && !alone) {
    absl::StrAppend(&tasks.back(),
                    " If no member has one, see \"Data is damaged\" in docs/troubleshooting.md.");
  }
  if (keys.empty()) return;
  absl::StrAppend(&tasks.back(),
                  keys.size() < count ? " Among them: " : " Damaged: ", absl::StrJoin(keys, ", "),
                  ". The node reads them again by itself, so mend the disk first. If they stay "
                  "and slipctl explain KEY finds no copy on any member, put the key again, or "
                  "give its last value up with slipctl delete KEY.");
}

void AddLevels(const v1::ReplicationStatus& replication, std::vector<std::string>& tasks) {
  if (!replication.quorum_problem().empty()) {
    tasks.push_back(absl::StrCat(
        "This node serves at level one alone: ", Escape(replication.quorum_problem()), "."));
  }
  if (!replication.vote_problem().empty()) {
    tasks.push_back(
        absl::StrCat("This node counts for no quorum: ", Escape(replication.vote_problem()), "."));
  }
  if (!replication.marks_problem().empty()) {
    tasks.push_back(
        absl::StrCat("This node cannot save its marks: ", Escape(replication.marks_problem()),
                     ". Check its disk; else it has more to catch up with after its next start."));
  }
}

// Of the other members: this node's own trouble with levels is told by AddLevels.
void AddVotes(const NodeAnswers& answers, std::vector<std::string>& tasks) {
  const v1::ReplicationStatus& own = answers.status.replication();
  if (answers.roots.vote_problem().empty()) return;
  if (!own.quorum_problem().empty() || !own.vote_problem().empty()) return;
  tasks.push_back(
      absl::StrCat("The cluster is not ready for a restart: ", Escape(answers.roots.vote_problem()),
                   ". Stop no node before slipctl wait --converged has returned."));
}

void AddFaults(const v1::ReplicationStatus& replication, std::vector<std::string>& remarks) {
  if (replication.fault_count() == 0) return;
  std::vector<std::string> keys;
  for (const v1::Fault& fault : replication.faults()) keys.push_back(Quote(fault.key()));
  remarks.push_back(absl::StrCat(
      "Since it started, this node has lacked ",
      FormatCount(replication.fault_count(), "write", "writes"), " that it should have had, ",
      keys.size() < replication.fault_count() ? "the last of " : "of ", absl::StrJoin(keys, ", "),
      ". That is repaired. Check its disk, and whether an old data directory was put back."));
}

void AddRestore(const v1::RestoreStatus& restore, std::vector<std::string>& tasks) {
  if (restore.deleted_key_count() + restore.replaced_key_count() == 0) return;
  const absl::Time made = absl::FromUnixMillis(static_cast<int64_t>(restore.snapshot_at_ms()));
  tasks.push_back(absl::StrCat(
      "This node was restored from a snapshot of ", DescribeTime(made),
      ". Of its keys, peers have deleted ", FormatCount(restore.deleted_key_count()),
      " and replaced ", FormatCount(restore.replaced_key_count()),
      " again, by writes from before the restore. If you want them back, run slipctl snapshot "
      "revert with that snapshot. This notice ends by itself after a day."));
}

void AddConnections(const v1::StatusResponse& status, std::vector<std::string>& tasks) {
  if (status.connection_count() == 0 || status.connection_room_count() > 0) return;
  tasks.push_back(absl::StrCat(
      "This node has ", FormatCount(status.connection_count(), "connection", "connections"),
      " and takes no more. Close those that clients do not use, or raise its limit of open "
      "files (ulimit -n)."));
}

// The node has put those of its peers among the sentences of the epoch, and in 0.6.0 some of its
// own.
void AddConditions(const NodeAnswers& answers, Health& health) {
  for (const v1::Condition& condition : answers.status.conditions().items()) {
    if (!condition.member().empty() || condition.urgency() == v1::URGENCY_UNSPECIFIED) continue;
    std::string text = Escape(condition.text());
    std::vector<std::string>& list =
        condition.urgency() == v1::URGENCY_TASK ? health.tasks : health.remarks;
    // AddDamage says more of damaged keys.
    if (text.empty() || condition.kind() == "damaged_keys" || absl::c_linear_search(list, text))
      continue;
    text[0] = absl::ascii_toupper(text[0]);
    list.push_back(text + ".");
  }
}

void AddMirrors(const v1::StatusResponse& status, std::vector<std::string>& tasks) {
  for (const v1::MirrorStatus& mirror : status.mirrors()) {
    if (mirror.problem().empty()) continue;
    std::string& task = tasks.emplace_back(MirrorTask(mirror));
    task[0] = absl::ascii_toupper(task[0]);
  }
}

void AddReplaced(const std::map<std::string, uint64_t>& counts, std::vector<std::string>& tasks) {
  constexpr size_t kNamedMax = 5;
  size_t named_count = 0;
  for (const auto& [prefix, count] : counts) {
    if (count > 0 && ++named_count <= kNamedMax) tasks.push_back(DescribeReplaced(prefix, count));
  }
}

}  // namespace

Health Examine(NodeAnswers answers) {
  answers.roots = CompleteRoots(answers);
  const Verdict verdict = Judge(WithoutExcused(answers.roots, answers.members),
                                WithoutExcused(answers.roots_before, answers.members));
  Health health{.summary = Summarize(answers.roots, verdict), .tasks = {}};
  const bool is_outside = answers.status.epoch().role() == v1::MEMBER_ROLE_OUTSIDE;
  if (is_outside) health.summary = "this node is up, but is no member of its cluster";
  AddSilentMembers(answers, health);
  AddEpoch(answers, health);
  AddCollection(answers.status.collection(), health);
  for (const v1::Newcomer& newcomer : answers.members.newcomers()) {
    health.tasks.push_back(DescribeNewcomer(newcomer, answers.members.epoch()));
  }
  if (!is_outside) AddLevels(answers.status.replication(), health.tasks);
  AddVotes(answers, health.tasks);
  AddFaults(answers.status.replication(), health.remarks);
  AddRestore(answers.status.restore(), health.tasks);
  AddDamage(answers, health.tasks);
  AddMirrors(answers.status, health.tasks);
  for (const std::string& problem : answers.status.redis().problems())
    health.tasks.push_back(Escape(problem));
  for (const v1::RedisNotice& notice : answers.status.redis().notices())
    health.remarks.push_back(DescribeRedisNotice(notice));
  AddConnections(answers.status, health.tasks);
  AddConditions(answers, health);
  AddDifference(answers, verdict, health.tasks);
  if (answers.fleet.ok()) {
    ExamineFleet(*answers.fleet, health);
    AddReplaced(answers.replaced_counts, health.tasks);
  } else if (health.tasks.empty()) {
    health.tasks.push_back(absl::StrCat("Whether an edge needs attention could not be found out: ",
                                        answers.fleet.status().message(), "."));
  }
  if (answers.rollouts.ok()) {
    ExamineRollouts(*answers.rollouts, health);
  } else if (health.tasks.empty()) {
    health.tasks.push_back(absl::StrCat("Whether hosts run their folders could not be found out: ",
                                        answers.rollouts.status().message(), "."));
  }
  return health;
}

v1::RootResponse WithoutExcused(v1::RootResponse roots, const v1::MembersResponse& members) {
  const auto is_excused = [&members](const NodeRoot& node) {
    const v1::MemberRole role = MemberAt(node.endpoint(), members).role();
    return !node.reachable() && !IsSettling(node) &&
           (role == v1::MEMBER_ROLE_NON_VOTER || role == v1::MEMBER_ROLE_OUTSIDE);
  };
  auto& nodes = *roots.mutable_nodes();
  nodes.erase(std::remove_if(nodes.begin(), nodes.end(), is_excused), nodes.end());
  return roots;
}

std::string DescribeNewcomer(const v1::Newcomer& newcomer, const v1::EpochStatus& epoch) {
  if (epoch.number() > 0) {
    return absl::StrCat(Escape(newcomer.name()), " (", Escape(newcomer.endpoint()),
                        ") calls this node but is no member. Add it with slipctl member add ",
                        Escape(newcomer.endpoint()), ", or stop it if it does not belong here.");
  }
  return absl::StrCat(
      Escape(newcomer.name()), " (", Escape(newcomer.endpoint()),
      ") calls this node but is not among its peers. Add it to peers in this node's configuration "
      "file and send SIGHUP, or stop it if it does not belong here.");
}

}  // namespace slipstream::cli
