// Fitness: when a member that lives is passed over, as it cannot work. A wrong guess costs an
// election, and never a write.
#ifndef SLIPSTREAM_GOSSIP_MEMBERS_FITNESS_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_FITNESS_H_

#include <cstdint>

#include "absl/time/time.h"
#include "gossip/marks/disk_state.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

// Returns what `member` has told of its disk; kSound if it is away.
DiskState DiskOf(const Member& member, const PeerMarks& peer_marks);

// Whether the other voters that are present, with sound disks, are a majority.
bool IsDispensable(const PeerMarks& peer_marks);

// Whether a node should neither lead nor be sent clients. One with a full or slow disk is better
// than none, and as all members hold the same data, their disks tend to fill together.
inline bool StandsAside(DiskState disk, bool is_dispensable) {
  return disk == DiskState::kHanging || (disk != DiskState::kSound && is_dispensable);
}

// Judges a peer whose protocol path waits for something, and so cannot resign. Thread-compatible.
class StuckCheck {
 public:
  // Takes the peer's Heartbeat::busy_step, and returns whether it has named that step for kStepMax.
  bool Observe(uint64_t busy_step, absl::Time now);

  static constexpr absl::Duration kStepMax = absl::Seconds(4);

 private:
  uint64_t step_ = 0;
  absl::Time since_;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_FITNESS_H_
