// Scope: under which epoch, and which floor, records move from one node to another.
//
// A record that is late may be of a member that was removed meanwhile, or of a key whose delete is
// forgotten. So both ends must be in the same scope when it is read and when it is applied.

#ifndef SLIPSTREAM_NODE_STORE_SCOPE_H_
#define SLIPSTREAM_NODE_STORE_SCOPE_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/version.h"

namespace slipstream::node {

struct Scope {
  uint64_t cluster_id = 0;
  uint64_t epoch = 0;
  uint64_t tag = 0;  // As Epoch::tag.
  // Of a full repair or an audit. Then records at or below it are taken too, so neither node may
  // have another floor, and the one that is asked must not be stale.
  absl::optional<base::Hlc> floor = {};
  bool pools = false;  // Lets a stale peer answer, because no voter is current.

  friend bool operator==(const Scope&, const Scope&) = default;
};

// Of ABORTED: the scope of a call is not, or no longer, that of the node. Nothing is wrong.
inline constexpr absl::string_view kReasonScopeChanged = "SCOPE_CHANGED";

inline absl::Status ScopeChanged(absl::string_view what) {
  return base::WithReason(absl::AbortedError(what), kReasonScopeChanged);
}
inline bool IsScopeChange(const absl::Status& status) {
  return base::ReasonOf(status) == kReasonScopeChanged;
}

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_SCOPE_H_
