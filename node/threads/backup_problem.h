// Whether a node's data is fit for a backup. The rules: docs/slipctl.md, "A node that is behind".
#ifndef SLIPSTREAM_NODE_THREADS_BACKUP_PROBLEM_H_
#define SLIPSTREAM_NODE_THREADS_BACKUP_PROBLEM_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "node/replica/replica.h"

namespace slipstream::node {

// A node is far behind a peer if it has more keys than this yet to take from it, and has not been
// level with it for so long.
inline constexpr uint64_t kBehindKeysMax = 1000;
inline constexpr absl::Duration kBehindTimeMax = absl::Minutes(1);

// Says why a copy of the data of `replica` would lack keys or hold deleted ones, at the wall
// clock's time `now`. UNAVAILABLE (NODE_STALE) if it is stale; UNAVAILABLE (NODE_BEHIND) if it is
// recovering, far behind or removed. Thread-safe.
absl::Status CheckFitForBackup(Replica& replica, absl::Time now);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_BACKUP_PROBLEM_H_
