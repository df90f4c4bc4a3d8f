// The conditions that follow from what a node tells its peers, and what they mean for the voters as
// a whole.
#ifndef SLIPSTREAM_GOSSIP_MARKS_TOLD_CONDITIONS_H_
#define SLIPSTREAM_GOSSIP_MARKS_TOLD_CONDITIONS_H_

#include <cstddef>
#include <vector>

#include "absl/types/span.h"
#include "gossip/condition.h"
#include "gossip/marks/disk_state.h"
#include "gossip/marks/heartbeat.h"

namespace slipstream::gossip {

// Returns none for a sound disk.
std::vector<Condition> ConditionsOf(DiskState disk);
// Returns all but the end of a certificate, which takes a clock to put into words.
std::vector<Condition> ConditionsOf(const EpochProgress& progress);

// Returns what the other voters can do in a node's place. `present` has the conditions of each of
// them that it reaches; `voter_count` counts all voters.
Duties FindRelief(absl::Span<const std::vector<Condition>> present, size_t voter_count);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_TOLD_CONDITIONS_H_
