// What the parts of one mirror share: its options, its host, and what outlasts a run.
#ifndef SLIPSTREAM_NODE_MIRROR_MIRROR_STATE_H_
#define SLIPSTREAM_NODE_MIRROR_MIRROR_STATE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "node/mirror/anchor.h"
#include "node/mirror/callbacks.h"
#include "node/mirror/comparison.h"
#include "node/mirror/dirty_set.h"
#include "node/mirror/prefixes.h"
#include "node/mirror/side.h"

namespace slipstream::node {

struct MirrorOptions {
  MirroredPrefix mirrored;
  ComparisonOptions comparison = {};
  size_t dirty_bytes_max = 16 << 20;
  size_t batch_keys_max = 500;         // A resume writes twice as many.
  size_t batch_bytes_max = 512 << 10;  // Or one key. The queue of a watch must hold the echo.
  // Between two batches of an upload, unless they are full: each passes the hub's leader.
  absl::Duration upload_interval = absl::Seconds(1);
  // A hub node that says nothing for so long, and up to a third more, is left.
  absl::Duration silence_max = absl::Seconds(12);
  // Before a new run. Twelve times as long if the last one has failed while it caught up.
  absl::Duration pause_max = absl::Seconds(8);
  absl::Duration clock_skew_max = absl::Seconds(60);
};

// What a mirror needs of the process that it runs in. It is called on the executor.
class MirrorHost {
 public:
  virtual ~MirrorHost() = default;

  // The wall clock.
  virtual absl::Time Now() = 0;
  virtual std::shared_ptr<Executor> executor() = 0;
  virtual std::unique_ptr<MirrorSide> OpenEdge() = 0;
  // Picks a node of the hub: another one, if a watch at the last one has ended.
  virtual absl::StatusOr<std::unique_ptr<MirrorSide>> OpenHub() = 0;
};

// As MirrorPhase in admin.proto.
enum class MirrorPhase { kConnecting, kCatchingUp, kFollowing, kStopped };

// Whose keys stay when a stopped mirror is resumed.
enum class ResumeKeeps { kHub, kEdge };

// An operator's order, until it is carried out or given up.
struct ResumeOrder {
  ResumeKeeps keeps = ResumeKeeps::kHub;
  absl::optional<Generation> generation = {};  // Which it has given to the anchor.
};

// As MirrorStatus in admin.proto.
struct MirrorReport {
  // 0 stands for never.
  uint64_t agreed_at_ms() const {
    return agreed_at.has_value() ? std::max<int64_t>(1, absl::ToUnixMillis(*agreed_at)) : 0;
  }

  MirroredPrefix mirrored;
  MirrorPhase phase = MirrorPhase::kConnecting;
  absl::Status problem = {};
  uint64_t waiting_count = 0;
  absl::optional<absl::Time> waiting_since = {};
  absl::optional<absl::Time> agreed_at = {};
  uint64_t copied_count = 0;
  uint64_t undone_count = 0;
  uint64_t pruned_count = 0;  // The keys that it has deleted in the copy while it caught up.
};

// Not thread-safe; owned by the mirror.
struct MirrorState {
  const MirrorOptions options;
  MirrorHost& host;
  base::Random rng;
  DirtySet dirty{options.dirty_bytes_max};
  MirrorReport report = {.mirrored = options.mirrored};  // But for what waits.
  absl::optional<ResumeOrder> resume = {};
  absl::Status resume_error = {};  // Why the last one was given up.
  // On a slow link the signs of life wait behind a large answer. So this grows whenever the hub
  // falls silent during a batch: such silence may be so many times longer, and batches start
  // smaller.
  int slowness = 1;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_MIRROR_STATE_H_
