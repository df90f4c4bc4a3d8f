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
    const PeerMarks::Peer* const peer = peer_marks.Find(*member);
    if (member->role != MemberRole::kVoter || peer == nullptr) continue;
    // It need not be ready, as nobody is just after an election.
    const EpochProgress& theirs = peer->heartbeat.progress;
    if (theirs.disk == DiskState::kSound && !theirs.is_recovering && !theirs.is_stale) ++count;
  }
  return 2 * count > peer_marks.voter_count();
}

bool StuckCheck::Observe(uint64_t busy_step, absl::Time now) {
  if (std::exchange(step_, busy_step) != busy_step) since_ = now;
  return busy_step != 0 && now - since_ >= kStepMax;
}

}  // namespace slipstream::gossip
