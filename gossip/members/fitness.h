// Fitness: when a member that lives is passed over, as it cannot work. A wrong guess costs an
// election, and never a write.
#ifndef SLIPSTREAM_GOSSIP_MEMBERS_FITNESS_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_FITNESS_H_

#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "gossip/condition.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

// Returns the conditions that `member` has told of, without its name; none if it is away.
std::vector<Condition> ConditionsOf(const Member& member, const PeerMarks& peer_marks);

// As FindRelief, of the voters that are present. They need not be ready, as nobody is just after an
// election.
Duties FindRelief(const PeerMarks& peer_marks);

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
