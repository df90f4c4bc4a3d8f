// A client's watch: PlanWatch decides whether it resumes, starts over or is refused, and WatchRun
// makes its pages. When a page is made and sent is up to the protocol. See docs/watch.md.
#ifndef SLIPSTREAM_NODE_SERVICE_RANGES_WATCH_RUN_H_
#define SLIPSTREAM_NODE_SERVICE_RANGES_WATCH_RUN_H_

#include <cstddef>
#include <cstdint>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/marks/token.h"
#include "node/replica/replica.h"
#include "node/service/access.h"
#include "node/service/ranges/list_request.h"
#include "node/store/watcher.h"

namespace slipstream::node {

// It refers to the bytes of its request.
struct WatchRequest {
  absl::optional<absl::string_view> key = {};  // In place of the range.
  RangeRequest range = {};
  absl::optional<gossip::Token> token = {};
  bool gives_present = false;
  bool may_start_over = false;
  bool tells_expiry = false;
};

struct WatchPlan {
  WatchOptions options;
  // The node must admit a call with this token before the run is made. None if it starts over.
  absl::optional<gossip::Token> awaited;
};

// FAILED_PRECONDITION (TOKEN_TOO_OLD) if the watch would have to start over, and may not. Other
// errors as CheckKeySize, ListRangeOf and Grants::CheckRange. Thread-safe.
absl::StatusOr<WatchPlan> PlanWatch(Replica& replica, const WatchRequest& request,
                                    const Grants& grants, absl::Time now);

// Not thread-safe.
class WatchRun {
 public:
  // `replica` must outlive the run. `wake` as in Feed::Subscribe.
  WatchRun(Replica* replica, WatchPlan plan, absl::AnyInvocable<void()> wake);

  // As Watcher::Next. The token of the page is the one for the client. A page with a shortfall
  // is current only if `view` allows that, so only `next_turn` tells when to go on.
  absl::StatusOr<WatchPage> Next(const ReadView& view);

  size_t expiry_bytes() const { return watcher_.expiry_bytes(); }

 private:
  const uint64_t range_mark_;
  // The next page only says where a watch of what happens from now on begins.
  bool is_at_origin_;
  Watcher watcher_;
  // Of the last page.
  Shortfall shortfall_ = Shortfall::kNone;
  bool was_unsure_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_RANGES_WATCH_RUN_H_
