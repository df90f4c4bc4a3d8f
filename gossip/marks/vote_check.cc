#include "gossip/marks/vote_check.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace slipstream::gossip {
namespace {

// Whether the node of `standing` has found that the log of `node_id` got shorter.
bool Doubts(const Standing& standing, uint64_t node_id) {
  return std::any_of(standing.others.begin(), standing.others.end(), [&](const Sighting& other) {
    return other.node_id == node_id && other.is_rolled_back;
  });
}

}  // namespace

std::string WhyNotAllCount(absl::Span<const NamedStanding> members) {
  // Who is alone has nobody to catch up with.
  if (members.size() == 1) return "";
  for (const auto& [name, standing] : members) {
    if (standing.member_count == members.size()) continue;
    return absl::StrCat(name, " has ", standing.member_count, " members, not ", members.size(),
                        "; give all the same --peers");
  }
  // Before the votes: a node that cannot call every member never gets its vote.
  for (const NamedStanding& caller : members) {
    for (const NamedStanding& called : members) {
      if (&called == &caller || Reaches(caller.standing, called.standing.actor)) continue;
      return absl::StrCat(caller.name, " does not reach ", called.name);
    }
  }
  for (const NamedStanding& member : members) {
    const bool is_doubted = std::any_of(members.begin(), members.end(), [&](const auto& other) {
      return Doubts(other.standing, member.standing.node_id);
    });
    if (member.standing.votes && !is_doubted) continue;
    return absl::StrCat(member.name, " has yet to catch up with every member");
  }
  return "";
}

bool Reaches(const Standing& standing, base::ActorId actor) {
  return std::any_of(
      standing.others.begin(), standing.others.end(),
      [actor](const Sighting& other) { return other.actor == actor && other.is_reachable; });
}

}  // namespace slipstream::gossip
