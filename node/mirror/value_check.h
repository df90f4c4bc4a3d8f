// ValueCheck: finds out which of the values that an edge stores the hub has too. Unlike a
// Comparison it passes over the hub's other keys, which in a history are most of them.
//
// It lists a page of the edge's values, asks the hub for the digest from the first key to the last,
// and splits what differs.

#ifndef SLIPSTREAM_NODE_MIRROR_VALUE_CHECK_H_
#define SLIPSTREAM_NODE_MIRROR_VALUE_CHECK_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "node/mirror/comparison.h"
#include "node/mirror/edge_side.h"
#include "node/mirror/mirror_state.h"
#include "node/service/ranges/digest_run.h"

namespace slipstream::node {

// Not thread-safe. It must live until its step or the callbacks have ended.
class ValueCheck {
 public:
  using Value = EdgeSide::Writes::Write;
  using Values = absl::Span<const Value>;
  // Its values are valid until the next step.
  struct Findings {
    std::vector<Values> shared = {};
    std::vector<Values> missing = {};  // The hub lacks these keys, or has other values.
  };
  // Names the pages in which nothing was missing, by the digests of both sides.
  using Memory = std::set<std::string>;

  // It passes over the pages in `memory`, and updates that. `memory` may be null. Both pointers
  // must outlive the check.
  ValueCheck(MirrorState* state, const MirrorSides& sides, Memory* memory);

  bool is_done() const { return !rest_.has_value() && to_ask_.empty(); }
  // Takes at most one round trip to the hub. `then` may destroy the check.
  void Step(std::function<void(Findings)> then);

 private:
  void ListPage();
  void Ask();
  void TakeDigests(const absl::StatusOr<RangeDigests>& hub, size_t asked_count);
  void Judge(Values values, const RangeDigest& hub, Findings& findings);
  RangeDigest DigestOf(Values values) const;
  void EndStep(Findings findings);

  MirrorState& state_;
  const MirrorSides sides_;
  Memory* const memory_;
  Memory sound_pages_;  // Of this check.
  absl::optional<storage::ListRange> rest_;
  std::vector<Value> page_;
  std::string page_name_;  // Empty once something of the page is missing.
  std::deque<Values> to_ask_;
  size_t ask_count_max_ = kDigestsMax;
  bool has_caught_up_ = false;  // The hub's node has, with a majority.
  std::function<void(Findings)> then_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_VALUE_CHECK_H_
