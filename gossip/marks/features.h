// Every question about the version that a peer runs. A rule asks these functions, and compares no
// versions itself.
#ifndef SLIPSTREAM_GOSSIP_MARKS_FEATURES_H_
#define SLIPSTREAM_GOSSIP_MARKS_FEATURES_H_

#include "gossip/marks/heartbeat.h"

namespace slipstream::gossip {

// The EpochProgress that is assumed for a peer that sends none.
inline EpochProgress ProgressWithoutEpochs() { return {.protocol = Protocol::kMarks}; }

// Whether a node tells its marks, and so serves levels and tokens.
constexpr bool KnowsMarks(Protocol protocol) { return protocol >= Protocol::kMarks; }

// Whether a node enters epochs, has a floor, and serves the level SERIAL.
constexpr bool KnowsEpochs(Protocol protocol) { return protocol >= Protocol::kEpochs; }
inline bool KnowsEpochs(const EpochProgress& progress) { return KnowsEpochs(progress.protocol); }

// Whether a node reads epochs that have a lineage. A cluster makes such an epoch once all its
// members do, so later rules need only ask Epoch::has_lineage.
constexpr bool KnowsLineage(Protocol protocol) { return protocol >= Protocol::kLineage; }
inline bool KnowsLineage(const EpochProgress& progress) { return KnowsLineage(progress.protocol); }

// Whether a node's Redis port reads lists and sorted sets.
constexpr bool KnowsRedisLists(Protocol protocol) { return protocol >= Protocol::kRedisLists; }

// Whether its Redis port heeds a session's deadline that outlives the value.
constexpr bool KnowsLongDeadlines(Protocol protocol) { return protocol >= Protocol::kRedisLists; }

// Whether a node answers gossip without hashing first.
constexpr bool PublishesRoots(Protocol protocol) { return protocol >= Protocol::kRedisLists; }

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_FEATURES_H_
