#include "gossip/marks/vote_check.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/told_conditions.h"

namespace slipstream::gossip {
namespace {

// Whether the node of `heartbeat` has found that the log of `node_id` got shorter.
bool Doubts(const Heartbeat& heartbeat, uint64_t node_id) {
  return std::any_of(heartbeat.others.begin(), heartbeat.others.end(), [&](const Sighting& other) {
    return other.node_id == node_id && other.is_rolled_back;
  });
}

std::string WhyNotOneEpoch(absl::Span<const NamedHeartbeat> members) {
  const EpochProgress& first = members[0].heartbeat.progress;
  for (const auto& [name, heartbeat, role] : members) {
    const EpochProgress& progress = heartbeat.progress;
    if (progress.epoch == 0) return absl::StrCat(name, " has no epoch yet");
    if (!IsSeated(role)) return absl::StrCat(name, " is not a member");
    if (!ShareEpoch(progress, first)) return absl::StrCat(name, " is in another epoch");
    if (!progress.is_ready || role == MemberRole::kJoining) {
      return absl::StrCat(name, " has yet to catch up");
    }
  }
  return "";
}

// A disk at its limit is full and nearly full in turn, as compaction frees a little.
enum class NearlyFull { kCounts, kMayFill };

// Says why a majority that can vote and lead would be lost if one more voter stopped. If there is
// none anyway, a restart costs nothing, and may be the cure.
std::string WhyNoneToSpare(absl::Span<const NamedHeartbeat> members, NearlyFull nearly_full) {
  size_t voter_count = 0;
  size_t voting_count = 0;
  size_t able_count = 0;  // Of those, the ones that can also lead.
  std::string why;
  for (const auto& [name, heartbeat, role] : members) {
    if (role != MemberRole::kVoter) continue;
    ++voter_count;
    Fitness fitness{ConditionsOf(heartbeat.progress)};
    for (Condition& each : fitness.conditions) each.member = name;
    const Condition* obstacle = fitness.Obstacle(Duty::kVote);
    for (const Condition& each : fitness.conditions) {
      if (obstacle == nullptr && nearly_full == NearlyFull::kMayFill &&
          each.kind == Condition::Kind::kDiskNearlyFull)
        obstacle = &each;
    }
    if (obstacle == nullptr) {
      ++voting_count;
      obstacle = fitness.Obstacle(Duty::kLead);
    }
    if (obstacle == nullptr) {
      ++able_count;
    } else {
      why = Describe(*obstacle);
    }
  }
  const size_t majority = voter_count / 2 + 1;
  const bool works = voting_count >= majority && able_count > 0;
  if (voter_count < 3 || able_count > majority || !works) return "";
  return absl::StrCat("the majority can spare no voter while ", why);
}

}  // namespace

std::string WhyNotAllCount(absl::Span<const NamedHeartbeat> members) {
  // Who is alone has nobody to catch up with.
  if (members.size() == 1) return "";
  const bool has_epoch = members[0].heartbeat.progress.epoch != 0;
  if (has_epoch) {
    if (std::string why = WhyNotOneEpoch(members); !why.empty()) return why;
  }
  for (const auto& [name, heartbeat, role] : members) {
    if (has_epoch || heartbeat.member_count == members.size()) continue;
    return absl::StrCat(name, " has ", heartbeat.member_count, " members, not ", members.size(),
                        "; give all the same --peers");
  }
  // Before the votes: a node that cannot call every member never gets its vote.
  for (const NamedHeartbeat& caller : members) {
    for (const NamedHeartbeat& called : members) {
      if (caller.role != MemberRole::kVoter && called.role != MemberRole::kVoter) continue;
      if (&called == &caller || Reaches(caller.heartbeat, called.heartbeat.actor)) continue;
      return absl::StrCat(caller.name, " does not reach ", called.name);
    }
  }
  for (const NamedHeartbeat& member : members) {
    const bool is_doubted = std::any_of(members.begin(), members.end(), [&](const auto& other) {
      return Doubts(other.heartbeat, member.heartbeat.node_id);
    });
    if ((has_epoch || member.heartbeat.votes) && !is_doubted) continue;
    return absl::StrCat(member.name, " has yet to catch up", has_epoch ? "" : " with every member");
  }
  if (!has_epoch) return WhyNotOneEpoch(members);
  const std::string why = WhyNoneToSpare(members, NearlyFull::kCounts);
  return why.empty() ? WhyNoneToSpare(members, NearlyFull::kMayFill) : why;
}

bool Reaches(const Heartbeat& heartbeat, base::ActorId actor) {
  return std::any_of(
      heartbeat.others.begin(), heartbeat.others.end(),
      [actor](const Sighting& other) { return other.actor == actor && other.is_reachable; });
}

}  // namespace slipstream::gossip
