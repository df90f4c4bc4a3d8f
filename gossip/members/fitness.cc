#include "gossip/members/fitness.h"

#include <cstddef>
#include <string>
#include <utility>

#include "base/error_reason.h"

namespace slipstream::gossip {

DiskState DiskOf(const Member& member, const PeerMarks& peer_marks) {
  if (const PeerMarks::Peer* const peer = peer_marks.Find(member)) {
    return peer->heartbeat.progress.disk;
  }
  // A log that cannot be synced lets no heartbeat leave.
  const std::string reason = base::ReasonOf(member.error);
  if (reason == base::kReasonDiskFull) return DiskState::kFull;
  return reason == kReasonDiskHangs ? DiskState::kHanging : DiskState::kSound;
}

bool IsDispensable(const PeerMarks& peer_marks) {
  size_t count = 0;
  for (const Member* const member : peer_marks.members().others()) {
    if (member->role != MemberRole::kVoter || peer_marks.Find(*member) == nullptr) continue;
    if (DiskOf(*member, peer_marks) == DiskState::kSound) ++count;
  }
  return 2 * count > peer_marks.voter_count();
}

bool StuckCheck::Observe(uint64_t busy_step, absl::Time now) {
  if (std::exchange(step_, busy_step) != busy_step) since_ = now;
  return busy_step != 0 && now - since_ >= kStepMax;
}

}  // namespace slipstream::gossip
