#include "node/daemon/state_report.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "node/replica/epoch_view.h"
#include "storage/quoted_key.h"

namespace slipstream::node {
namespace {

// The conditions of a member's presence.
enum Presence : int { kNotHeardOf, kAnswers, kSilent, kUnreadable, kLeftOut };

Presence PresenceOf(const MemberState& state) {
  if (state.self) return kNotHeardOf;
  if (state.reachable) return kAnswers;
  // This is news also of a member that was silent: it may have come back as too old a version.
  if (absl::IsInvalidArgument(state.error)) return kUnreadable;
  // What its nature forbids, not the network: see gossip::PeerState.
  return absl::IsFailedPrecondition(state.error) ? kLeftOut : kSilent;
}

std::string NameOf(const MemberState& state) {
  if (!state.summary.has_value() || state.summary->name.empty()) return state.endpoint;
  return absl::StrCat(state.summary->name, " (", state.endpoint, ")");
}

// Two repairs, so that one that was broken off is none.
constexpr uint64_t kFailedRepairsMin = 2;

}  // namespace

bool StateReport::Tells(Topic& topic, int condition, absl::Duration now) {
  if (condition == topic.told) return false;
  if (topic.telling_count == 0 || now - topic.period_began >= kPeriod) {
    topic.period_began = now;
    topic.telling_count = 0;
  }
  if (topic.telling_count == kTellingsMax) return false;
  ++topic.telling_count;
  topic.told = condition;
  return true;
}

std::vector<StateEvent> StateReport::Look(const NodeState& state, absl::Duration now) {
  std::vector<StateEvent> events;
  LookAtList(state.members, now, events);
  for (const MemberState& seen : state.members) {
    Member& member = members_[seen.endpoint];
    LookAtPresence(seen, now, member, events);
    LookAtRepair(seen, state.failed_repair_count, now, member, events);
    LookAtHeldBack(seen, now, member, events);
  }
  LookAtEpoch(state, now, events);
  LookAtNewcomers(state, events);
  LookAtConditions(state, now, events);
  LookAtVote(state, now, events);
  LookAtLostValues(state, events);
  LookAtFaults(state.faults, events);
  if (state.restored.has_value()) LookAtRestore(*state.restored, now, events);
  return events;
}

void StateReport::LookAtList(const std::vector<MemberState>& states, absl::Duration now,
                             std::vector<StateEvent>& events) {
  std::map<std::string, Member> before = std::exchange(members_, {});
  for (const MemberState& state : states) {
    const bool is_new = !members_.insert(before.extract(state.endpoint)).inserted;
    Member& member = members_[state.endpoint];
    member.name = NameOf(state);
    if (is_new) member.first_look_at = now;
    if (is_new && has_looked_) {
      events.push_back({LogLevel::kInfo, "member_added",
                        absl::StrCat(member.name, " was added to the peers"), state.endpoint});
    }
  }
  for (const auto& [endpoint, member] : before) {
    events.push_back({LogLevel::kInfo, "member_removed",
                      absl::StrCat(member.name, " was removed from the peers"), endpoint});
  }
  has_looked_ = true;
}

void StateReport::LookAtPresence(const MemberState& state, absl::Duration now, Member& member,
                                 std::vector<StateEvent>& events) {
  const Presence presence = PresenceOf(state);
  const int told = member.presence.told;
  if (presence == kNotHeardOf) return;
  if (presence == kSilent && told == kNotHeardOf && now - member.first_look_at < kStartGrace)
    return;
  if (!Tells(member.presence, presence, now)) return;
  const std::string name = NameOf(state);
  const absl::string_view why = state.error.message();
  switch (presence) {
    case kNotHeardOf:
      return;
    case kAnswers:
      events.push_back({LogLevel::kInfo, "member_up",
                        absl::StrCat(name, told == kNotHeardOf ? " answers" : " answers again"),
                        state.endpoint});
      return;
    case kSilent:
    case kUnreadable:
      events.push_back({LogLevel::kWarning, "member_down",
                        absl::StrCat(name, " does not answer: ", why), state.endpoint});
      return;
    case kLeftOut:
      events.push_back({LogLevel::kError, "member_left_out",
                        absl::StrCat("nothing is exchanged with ", name, ": ",
                                     absl::StripPrefix(why, "nothing is exchanged with it: ")),
                        state.endpoint});
      return;
  }
}

void StateReport::LookAtRepair(const MemberState& state, uint64_t failed_repair_count,
                               absl::Duration now, Member& member,
                               std::vector<StateEvent>& events) {
  bool keeps_failing = member.repair.told != 0;
  if (state.repair_error.ok()) {
    member.failing_since.reset();
    keeps_failing = false;
  } else if (!state.reachable) {
    member.failing_since.reset();  // There is no repair to judge.
  } else if (!member.failing_since.has_value()) {
    member.failing_since = now;
    member.failed_repair_count = failed_repair_count;
  } else if (now - *member.failing_since >= kRepairPatience &&
             failed_repair_count >= member.failed_repair_count + kFailedRepairsMin) {
    keeps_failing = true;
  }
  if (!Tells(member.repair, keeps_failing ? 1 : 0, now)) return;
  const std::string name = NameOf(state);
  events.push_back(
      keeps_failing
          ? StateEvent{LogLevel::kWarning, "repair_failing",
                       absl::StrCat("repair with ", name, " keeps failing, so the copies differ: ",
                                    state.repair_error.message()),
                       state.endpoint}
          : StateEvent{LogLevel::kInfo, "repair_works",
                       absl::StrCat("repair with ", name, " works again"), state.endpoint});
}

void StateReport::LookAtHeldBack(const MemberState& state, absl::Duration now, Member& member,
                                 std::vector<StateEvent>& events) {
  const bool holds_back = state.held_back_record_count > 0;
  if (!Tells(member.holding_back, holds_back ? 1 : 0, now)) return;
  const std::string name = NameOf(state);
  events.push_back(
      holds_back
          ? StateEvent{LogLevel::kWarning, "records_held_back",
                       absl::StrCat("what ", name,
                                    " wrote is dated in the future, as a clock was "
                                    "or is wrong; some is taken over only at ",
                                    absl::FormatTime(absl::RFC3339_sec, state.held_back_until,
                                                     absl::UTCTimeZone())),
                       state.endpoint}
          : StateEvent{LogLevel::kInfo, "records_taken_over",
                       absl::StrCat("nothing of ", name, " is held back any more"),
                       state.endpoint});
}

void StateReport::LookAtEpoch(const NodeState& state, absl::Duration now,
                              std::vector<StateEvent>& events) {
  const EpochView& epoch = state.epoch;
  if (std::exchange(epoch_, epoch.number) != epoch.number) {
    events.push_back({LogLevel::kInfo, "epoch",
                      absl::StrCat("the node is in epoch ", epoch.number, " of its cluster"), ""});
  }
  if (std::exchange(leader_, epoch.leader) != epoch.leader && !epoch.leader.empty()) {
    events.push_back({LogLevel::kInfo, "leader",
                      absl::StrCat(epoch.leader, " is the leader of calls at level serial"), ""});
  }
  // Most end by themselves, as while the hosts are given a new list one after the other.
  std::map<std::string, absl::Duration> before = std::exchange(problems_, {});
  for (const std::string& problem : epoch.problems) {
    absl::Duration& since = problems_[problem] = before.try_emplace(problem, now).first->second;
    if (now - since < kStartGrace) continue;
    since = absl::InfiniteDuration();
    events.push_back({LogLevel::kWarning, "membership", problem, ""});
  }
  if (epoch.phase == MemberPhase::kStale || state.discarded_count == discarded_count_) return;
  const uint64_t count =
      state.discarded_count - std::exchange(discarded_count_, state.discarded_count);
  events.push_back({LogLevel::kWarning, "keys_discarded",
                    absl::StrCat("the node was stale, and has discarded ", count,
                                 " keys that its cluster no longer has"),
                    ""});
}

void StateReport::LookAtNewcomers(const NodeState& state, std::vector<StateEvent>& events) {
  const std::set<uint64_t> told = std::exchange(newcomer_ids_, {});
  for (const Newcomer& newcomer : state.newcomers) {
    newcomer_ids_.insert(newcomer.node_id);
    if (told.contains(newcomer.node_id)) continue;
    events.push_back(
        {LogLevel::kWarning, "newcomer",
         absl::StrCat(newcomer.name, " (", newcomer.endpoint,
                      ") calls this node but is not among its peers; ",
                      state.epoch.number != 0
                          ? absl::StrCat("run `slipctl member add ", newcomer.endpoint, "`")
                          : "add it to peers in the configuration file and send SIGHUP",
                      ", or stop it if it does not belong here"),
         newcomer.endpoint});
  }
}

void StateReport::LookAtVote(const NodeState& state, absl::Duration now,
                             std::vector<StateEvent>& events) {
  if (state.was_rolled_back && !std::exchange(has_told_roll_back_, true)) {
    events.push_back({LogLevel::kWarning, "old_copy", InWords(gossip::Doubt::kRolledBack), ""});
  }
  if (!first_look_at_.has_value()) first_look_at_ = now;
  // Every node of a new cluster begins so.
  if (state.doubt == gossip::Doubt::kNoMarks && now - *first_look_at_ < kStartGrace) return;
  if (!Tells(vote_, state.vote_problem.empty() ? 0 : 1, now)) return;
  events.push_back(state.vote_problem.empty()
                       ? StateEvent{LogLevel::kInfo, "voting",
                                    "the node has caught up, and counts for quorums", ""}
                       : StateEvent{LogLevel::kWarning, "not_voting", state.vote_problem, ""});
}

void StateReport::LookAtLostValues(const NodeState& state, std::vector<StateEvent>& events) {
  if (state.given_up_count > given_up_count_) {
    const uint64_t count = state.given_up_count - given_up_count_;
    events.push_back({LogLevel::kError, "values_lost",
                      absl::StrCat("a clock was ahead, so ", count,
                                   " values were dropped before their time, and no member has "
                                   "them; their keys count as expired"),
                      ""});
  }
  given_up_count_ = state.given_up_count;
}

void StateReport::LookAtFaults(const gossip::Faults::Report& faults,
                               std::vector<StateEvent>& events) {
  const uint64_t count = faults.count - std::exchange(fault_count_, faults.count);
  if (count == 0) return;
  const size_t named_count = std::min<uint64_t>(count, faults.latest.size());
  const std::string keys = absl::StrJoin(faults.latest.end() - named_count, faults.latest.end(),
                                         ", ", [](std::string* text, const gossip::Fault& fault) {
                                           *text += storage::QuotedKey(fault.key);
                                         });
  events.push_back(
      {LogLevel::kError, "audit_fault",
       absl::StrCat("the node lacked writes that it should have had, and a peer has brought them; "
                    "check its disk: ",
                    keys,
                    count > named_count ? absl::StrCat(" and ", count - named_count, " more") : ""),
       ""});
}

void StateReport::LookAtRestore(const RestoredFile& restored, absl::Duration now,
                                std::vector<StateEvent>& events) {
  const uint64_t count = restored.deleted_key_count + restored.replaced_key_count;
  if (std::exchange(undone_count_, count) != count) undone_since_ = now;
  if (!undone_since_.has_value() || now - *undone_since_ < kRestoreCalm) return;
  undone_since_.reset();
  events.push_back(
      {LogLevel::kWarning, "restore_undone",
       absl::StrCat("of the keys that this node has from a snapshot, peers have deleted ",
                    restored.deleted_key_count, " and replaced ", restored.replaced_key_count,
                    ", by writes from before the restore; to take the cluster back to the "
                    "snapshot, run `slipctl snapshot revert`"),
       ""});
}

void StateReport::LookAtConditions(const NodeState& state, absl::Duration now,
                                   std::vector<StateEvent>& events) {
  for (const gossip::ConditionTraits& row : gossip::ConditionTable()) {
    const gossip::ConditionTraits::Events& told = row.events;
    if (told.begin.empty()) continue;
    // Kinds that share their events are one topic, so a change between them is no end.
    const auto found = absl::c_find_if(state.conditions, [&told](const gossip::Condition& each) {
      return TraitsOf(each.kind).events.begin == told.begin;
    });
    const bool holds = found != state.conditions.end();
    if (!Tells(conditions_[told.begin], holds ? 1 + static_cast<int>(found->kind) : 0, now))
      continue;
    if (holds) {
      const bool is_task = row.urgency == gossip::ConditionTraits::Urgency::kTask;
      events.push_back(
          {is_task ? LogLevel::kError : LogLevel::kWarning, told.begin, Describe(*found), ""});
    } else if (!told.end.empty()) {
      events.push_back({LogLevel::kInfo, told.end, std::string(told.end_text), ""});
    }
  }
}

}  // namespace slipstream::node
