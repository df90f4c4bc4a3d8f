// What a mirror is doing, and which of its keys the edge may lack. Both change only by events, and
// the report and the gaps follow from them. The states: docs/internals/mirrors.md.

#ifndef SLIPSTREAM_NODE_MIRROR_STATE_RUN_STATE_H_
#define SLIPSTREAM_NODE_MIRROR_STATE_RUN_STATE_H_

#include <cstdint>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "node/mirror/state/anchor.h"
#include "node/mirror/state/prefixes.h"
#include "storage/key_list.h"

namespace slipstream::node {

struct Connecting {
  absl::Status problem = {};  // Why the last run has ended.
};
// A stopped upload fetches the keys that it lacks.
struct Filling {};
// An upload compares its values with the hub's: for a resume, or to note those of a history.
struct Merging {};
struct Following {
  bool has_caught_up = false;
  absl::Status problem = {};  // Names a key that it skips.
};
struct Stopped {
  absl::Status why = {};
  uint64_t stop_id = 0;
};
using RunState = std::variant<Connecting, Filling, Merging, Following, Stopped>;

struct RunEnded {
  absl::Status status = {};
};
struct FoundNothingToFetch {};  // The hub keeps an upload's history, or has no key that it lacks.
struct FoundEmptyCopy {};       // A download has neither a key nor a pairing with this hub.
struct StopFound {
  absl::Status why = {};
  uint64_t stop_id = 0;
};
struct OrderTaken {};
struct FillBegan {};
struct MergeBegan {};
struct FollowBegan {};
struct FellBehind {
  absl::Status problem = {};
};
// A fill has ended, or a follower has copied all that its search has found.
struct PassEnded {
  std::vector<storage::ListRange> gaps = {};  // Of the keys that it has skipped.
  absl::Status problem = {};
  bool has_missed_damage = false;  // The hub may have further keys, which it could not name.
};
using RunEvent = std::variant<RunEnded, FoundNothingToFetch, FoundEmptyCopy, StopFound, OrderTaken,
                              FillBegan, MergeBegan, FollowBegan, FellBehind, PassEnded>;

// How much of its prefix an edge can answer for. It outlasts the runs.
struct Coverage {
  enum class Kind {
    kBlank,  // It has found no pairing. Neither time nor a call at the hub ends that.
    kUnfilled,
    kLost,  // It has lost its pairing, or as a download records whose keys it cannot name.
    kFilled,
  };

  bool is_blank() const { return kind == Kind::kBlank; }

  Kind kind = Kind::kBlank;
  std::vector<storage::ListRange> skipped = {};  // What is missing although it is filled.
};

// As MirrorPhase in admin.proto.
enum class MirrorPhase { kConnecting, kCatchingUp, kFollowing, kStopped };

// All functions are thread-safe.

RunState Next(const RunState& state, const RunEvent& event);
Coverage Next(const Coverage& coverage, const RunEvent& event);

// Returns what a process begins with. `pairing` is DATA_LOSS if that is damaged.
Coverage CoverageOf(MirrorDirection direction,
                    const absl::StatusOr<absl::optional<Pairing>>& pairing);

MirrorPhase PhaseOf(const RunState& state);
absl::Status ProblemOf(const RunState& state);
// Returns the parts of `whole` in which the edge must call no key absent.
std::vector<storage::ListRange> GapsOf(const Coverage& coverage, const storage::ListRange& whole);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_STATE_RUN_STATE_H_
