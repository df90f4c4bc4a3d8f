// What the parts of one mirror share: its options, its host, and what outlasts a run.
#ifndef SLIPSTREAM_NODE_MIRROR_MIRROR_STATE_H_
#define SLIPSTREAM_NODE_MIRROR_MIRROR_STATE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "base/version.h"
#include "gossip/clock_check.h"
#include "node/mirror/callbacks.h"
#include "node/mirror/comparison.h"
#include "node/mirror/dirty_set.h"
#include "node/mirror/edge_side.h"
#include "node/mirror/key_plan.h"
#include "node/mirror/state/anchor.h"
#include "node/mirror/state/prefixes.h"
#include "node/mirror/state/run_state.h"
#include "node/read/gaps.h"

namespace slipstream::node {

struct MirrorOptions {
  absl::Duration tick() const { return silence_max / 3; }

  MirroredPrefix mirrored;
  ComparisonOptions comparison = {};
  size_t dirty_bytes_max = 16 << 20;
  size_t batch_keys_max = 500;         // A resume writes twice as many.
  size_t batch_bytes_max = 512 << 10;  // Or one key. The queue of a watch should hold the echo.
  // Between two batches of an upload, unless they are full: each passes the hub's leader.
  absl::Duration upload_interval = absl::Seconds(1);
  // A hub node that sends nothing for so long, and up to a third more, is left. While the mirror
  // waits for no answer, the node has `heartbeat` on top of that.
  absl::Duration silence_max = absl::Seconds(12);
  absl::Duration heartbeat = absl::ZeroDuration();
  // Before a new run. Twelve times as long if the last one has failed while it caught up.
  absl::Duration pause_max = absl::Seconds(8);
  absl::Duration refusal_pause_max = absl::Minutes(5);  // Likewise, if it was refused.
  // Between two roots for the report, unless a download has changed.
  absl::Duration root_interval = absl::Seconds(30);
  absl::Duration clock_skew_max = gossip::kClockSkewMax;
};

// What a mirror needs of the process that it runs in. It is called on the executor.
class MirrorHost {
 public:
  virtual ~MirrorHost() = default;

  // The wall clock.
  virtual absl::Time Now() = 0;
  virtual std::shared_ptr<Executor> executor() = 0;
  virtual std::unique_ptr<EdgeSide> OpenEdge() = 0;
  // Picks a node of the hub: another one, if a watch at the last one has ended.
  virtual absl::StatusOr<std::unique_ptr<MirrorSide>> OpenHub() = 0;
  // As Gaps::Set. The first call comes when the mirror has read its pairing. Until then they are
  // GapsAtStart.
  virtual void SetGaps(const MirroredPrefix& mirrored, PrefixGaps gaps) = 0;
};

// Returns the gaps of an edge that has yet to read its pairing.
PrefixGaps GapsAtStart(const MirroredPrefix& mirrored);
// Returns those that `stored`, the value of the pairing's key, stands for.
PrefixGaps GapsByPairing(const MirroredPrefix& mirrored, const MaybeContent& stored);

// An operator's order, until it is carried out or given up.
struct ResumeOrder {
  ResumeSide side = ResumeSide::kHub;
  absl::optional<Generation> expected = {};  // It counts only while the anchor has this one,
  absl::optional<Generation> own = {};       // or the one that the mirror has sent for it.
  bool asks_first = false;                   // It stops again rather than delete keys at the edge.
};

// What a merge has left for an operator to decide.
struct MergeQuestions {
  static constexpr size_t kNamedMax = 3;

  uint64_t conflict_count = 0;
  std::vector<std::string> conflicts = {};  // The first of those keys.
  uint64_t doomed_count = 0;                // Keys that the edge would delete, as the hub has.
};

// What a mirror has achieved. No rule but the pauses and the pairing's time depends on it.
struct MirrorProgress {
  // 0 stands for never.
  uint64_t agreed_at_ms() const {
    return agreed_at.has_value() ? std::max<int64_t>(1, absl::ToUnixMillis(*agreed_at)) : 0;
  }

  absl::Duration pause = {};  // Between its runs, while those fail.
  absl::optional<absl::Time> agreed_at = {};
  absl::optional<RangeDigest> root = {};
  base::Hlc confirmed = 0;  // Of a download: the moment of its hub node that it has reached.
  uint64_t copied_count = 0;
  uint64_t undone_count = 0;
  // When the last batch and the one before it have undone writes in the copy.
  absl::Time undone_at = absl::InfinitePast();
  absl::Time undone_before_at = absl::InfinitePast();
  uint64_t expired_count = 0;
  uint64_t fetched_count = 0;  // Of an upload: the keys that the edge has got from the hub.
  // The keys that it has deleted in the copy: a download while it caught up, an upload without a
  // tombstone.
  uint64_t pruned_count = 0;
};

// As MirrorStatus in admin.proto.
struct MirrorReport : MirrorProgress {
  MirroredPrefix mirrored;
  bool keeps = false;
  MirrorPhase phase = MirrorPhase::kConnecting;
  absl::Status problem = {};
  GapCause gap_cause = GapCause::kNotCopied;  // Another only while all of the prefix is a gap.
  uint64_t stop_id = 0;
  MergeQuestions questions = {};
  uint64_t waiting_count = 0;
  bool has_more_waiting = false;  // More keys wait than it has counted.
  absl::optional<absl::Time> waiting_since = {};
  bool keeps_undoing = false;  // An upload has lately undone writes at the hub more than once.
};

// Not thread-safe; owned by the mirror.
struct MirrorState {
  // These two alone change `run` and `coverage`. They tell the host if the gaps are new.
  void Take(const RunEvent& event);
  void CoverBy(const absl::StatusOr<MaybeContent>& stored_pairing);
  // As that of `progress`, but no later than `hub_time`.
  uint64_t agreed_at_ms() const;
  MirrorPhase phase() const { return PhaseOf(run); }
  GapCause gap_cause() const;

  const MirrorOptions options;
  MirrorHost& host;
  base::Random rng;
  DirtySet dirty{options.dirty_bytes_max};
  RunState run = {};
  Coverage coverage = {};
  MirrorProgress progress = {};
  // The hub's clock as last heard, with the skew that a clock may have.
  absl::optional<absl::Time> hub_time = {};
  absl::optional<ResumeOrder> resume = {};
  absl::Status resume_error = {};             // Why the last one was given up,
  MergeQuestions questions = {};              // and what it has left open.
  MirrorStage stage = MirrorStage::kCopying;  // As in its pairing, or ahead of that.
  absl::optional<Pairing> last_pairing = {};  // As this process has last read or stored it.

  // The rest is of an upload. The first five are as in its pairing, or ahead of that.
  bool keeps = false;
  bool may_keep = true;
  base::Hlc copied = 0;
  bool is_suspect = false;
  base::Hlc resumed = 0;
  absl::optional<Generation> confirmed = {};  // The hub has had it, which may not be stored yet.
  base::Hlc last_written = 0;                 // Of the keys that the watch has told of.
  base::Hlc own_after = 0;        // As in PrefixGaps, by the pairing that it began with.
  bool has_fetched_part = false;  // A fetch has ended, but has not brought all keys.
  // A put may have reached a hub node, or be on its way there, without the mirror's knowledge.
  bool needs_proof = true;
  // Since its last generation, the edge may have made a write that the watch has not told of.
  bool needs_generation = true;
  base::Hlc proved = 0;  // No key that was deleted up to this HLC can show at the hub again.
  std::set<std::string> checked_pages = {};  // Of a history: as ValueCheck::Memory.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_MIRROR_STATE_H_
