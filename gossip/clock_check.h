// Whether a node's clock may sign versions, as far as can be told from its peers' clocks and from
// the greatest HLC that it knows.
//
// The greater version wins, so what a wrong clock signs is not lost at once but later: a version
// from the future is held back by the peers and then beats everything, one from the past loses to
// what it should have replaced. No function here reads a clock.
#ifndef SLIPSTREAM_GOSSIP_CLOCK_CHECK_H_
#define SLIPSTREAM_GOSSIP_CLOCK_CHECK_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/condition.h"

namespace slipstream::gossip {

// Returns a lower bound on how far a peer's clock is ahead of this node's; negative if it is
// behind, 0 if the two may agree. The peer's clock showed `theirs` at some moment of the
// `round_trip` that ended at `received`.
absl::Duration ClockDifference(absl::Time theirs, absl::Time received, absl::Duration round_trip);

// Returns how far this node's clock is ahead of the median of the clocks of the `member_count`
// nodes that judge it, which are the voters and itself; negative: behind. `differences` are those
// of the peers whose clocks are known. 0 if these and its own are no majority, or of two halves
// either may be right.
absl::Duration OwnClockError(std::vector<absl::Duration> differences, size_t member_count);

// What a node knows of its clock.
struct ClockState {
  absl::Time now;          // The time on the wall clock.
  absl::Duration error;    // As OwnClockError.
  base::Hlc last_hlc = 0;  // The greatest HLC that the node has issued or seen.
  // The node is a non-voter that reaches no voter. It has no time server then, and its clients have
  // no other node.
  bool is_cut_off = false;
  // A majority of the voters, without this node, has no versions from the future.
  bool has_sound_majority = true;
};

// Clocks agree while they are at most this far apart. Versions from further ahead are held back.
inline constexpr absl::Duration kClockSkewMax = absl::Seconds(60);
// A clock error above this is reported to the operator.
inline constexpr absl::Duration kClockErrorMax = absl::Milliseconds(500);

// Whether a clock that shows `now` has ever been set.
bool IsSet(absl::Time now);

// Returns "2h5m ahead of" or "3s behind".
std::string DistanceInWords(absl::Duration ahead);

// OK if the clock may sign what clients write. Else UNAVAILABLE (CLOCK_WRONG), so that they go to
// another node: it is off by more than `skew_max`, it was never set, or the next version would lie
// more than that ahead of it. The message says how far, until when, and what to do.
// A node that is cut off may sign with a clock that is behind, unless it is known to be wrong: its
// versions go on from the last.
absl::Status CheckClock(const ClockState& clock, absl::Duration skew_max);

// Returns what is known to be wrong with the clock. The detail is a whole sentence.
absl::optional<Condition> ConditionOf(const ClockState& clock, absl::Duration skew_max);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_CLOCK_CHECK_H_
