// What a mirror does about one key, given what the two sides have of it. The rules are in
// docs/internals/mirrors.md.
#ifndef SLIPSTREAM_NODE_MIRROR_KEY_PLAN_H_
#define SLIPSTREAM_NODE_MIRROR_KEY_PLAN_H_

#include "absl/time/time.h"
#include "base/version.h"
#include "node/mirror/edge_side.h"

namespace slipstream::node {

enum class Way {
  kDown,
  kUp,
  kFetch,  // Down, for an upload that is stopped. It deletes nothing.
  kMerge,  // For the resume of an upload.
  kCount,  // It writes nothing, and counts the keys that a download would delete.
};

// As MirrorSide in admin.proto.
enum class ResumeSide { kNone, kHub, kEdge, kEdgeOnly };

struct PlanTerms {
  Way way = Way::kDown;
  absl::Time now;  // By the edge's clock for a download, and else by the hub's.
  absl::Duration clock_skew_max = {};
  // The rest is of an upload.
  bool keeps = false;
  bool prunes = false;      // Its tombstones may be gone, so what the edge lacks counts as deleted.
  base::Hlc copied = 0;     // As Pairing::copied_hlc.
  base::Hlc own_after = 0;  // As PrefixGaps::own_after.
  base::Hlc resumed = 0;    // As Pairing::resumed_hlc.
  ResumeSide side = ResumeSide::kNone;
  bool asks_first = false;  // As in ResumeOrder.
};

struct KeySides {
  MaybeContent at_hub = {};
  bool is_damaged_at_hub = false;
  KeyRecord at_edge = {};
  // Of a stopped upload: which of the two values the key's note names.
  bool is_hub_noted = false;
  bool is_edge_noted = false;
  // By that note: the value came beside keys of the edge's own, and to a disk that was in use.
  bool is_fetched = false;
  bool may_be_unseen = false;
};

enum class Deed {
  kNothing,
  kPutAtHub,
  kSupersede,  // Likewise, and sets the hub's value aside there.
  kDeleteAtHub,
  kPruneAtHub,  // Deletes it there, and keeps a copy at the edge.
  kPutAtEdge,
  kDeleteAtEdge,
  kFetch,     // Puts it at the edge, unless a client has written it meanwhile.
  kRefresh,   // Likewise, over a clean record. It keeps a copy of the edge's value.
  kNote,      // Notes that both have the value.
  kReplace,   // Makes the edge equal to the hub, likewise, and keeps a copy of the edge's value.
  kYield,     // The same, but first sets the edge's value aside at the hub.
  kOverrule,  // The edge's record will be uploaded, so both set the hub's value aside.
  kDrop,      // Takes a fetch back at the edge, and keeps a copy of what the hub will lose.
  kCountConflict,
  kCountDoomed,   // The edge would delete it.
  kSkipConflict,  // Only a resume tells whether the edge's record is the later one.
  kSkipDamaged,   // The hub cannot give the value that the edge needs.
  kSkipUnsent,    // The edge cannot read a value that its history lacks.
  kSkipExpired,   // It has long expired by the edge's clock, but not by the hub's.
};

// All functions are thread-safe.

Deed PlanKey(const KeySides& key, const PlanTerms& terms);

// Returns what a client finds at `now`.
MaybeContent LiveContent(const KeyRecord& record, absl::Time now);
// Returns whether an upload's write has expired, and will never reach the hub.
bool HasExpiredUnsent(const KeyRecord& record, const PlanTerms& terms);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_KEY_PLAN_H_
