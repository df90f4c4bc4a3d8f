// ReadAtLevel: runs a QuorumRead on a host.
#ifndef SLIPSTREAM_NODE_SERVICE_LEVEL_READ_H_
#define SLIPSTREAM_NODE_SERVICE_LEVEL_READ_H_

#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "gossip/marks/level.h"
#include "node/service/consistency.h"
#include "node/service/quorum_read.h"
#include "node/service/service.h"

namespace slipstream::node {

// Reads `keys` at the level of `consistency`, which is met. Waits for the disk. `done` runs once,
// on any thread.
void ReadAtLevel(const Consistency& consistency, std::vector<std::string> keys,
                 absl::AnyInvocable<void(QuorumRead::Outcome)> done);

// The same in one try of `timeout` at most, which a new epoch may end.
void ReadOnce(const Service& service, std::vector<std::string> keys, gossip::Level level,
              absl::Duration timeout, absl::AnyInvocable<void(QuorumRead::Outcome)> done,
              Behind behind = Behind::kRefused);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_LEVEL_READ_H_
