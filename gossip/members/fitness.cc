#include "gossip/members/fitness.h"

#include <cstddef>
#include <string>
#include <utility>

#include "base/error_reason.h"
#include "gossip/marks/told_conditions.h"

namespace slipstream::gossip {

std::vector<Condition> ConditionsOf(const Member& member, const PeerMarks& peer_marks) {
  if (const PeerMarks::Peer* const peer = peer_marks.Find(member)) {
    return ConditionsOf(peer->heartbeat.progress);
  }
  // A log that cannot be synced lets no heartbeat leave.
  const std::string reason = base::ReasonOf(member.error);
  if (reason == base::kReasonDiskFull) return ConditionsOf(DiskState::kFull);
  return ConditionsOf(reason == kReasonDiskHangs ? DiskState::kHanging : DiskState::kSound);
}

Duties FindRelief(const PeerMarks& peer_marks) {
  std::vector<std::vector<Condition>> present;
  for (const Member* const member : peer_marks.members().others()) {
    if (member->role == MemberRole::kVoter && peer_marks.Find(*member) != nullptr)
      present.push_back(ConditionsOf(*member, peer_marks));
  }
  return FindRelief(present, peer_marks.voter_count());
}

bool StuckCheck::Observe(uint64_t busy_step, absl::Time now) {
  if (std::exchange(step_, busy_step) != busy_step) since_ = now;
  return busy_step != 0 && now - since_ >= kStepMax;
}

}  // namespace slipstream::gossip
