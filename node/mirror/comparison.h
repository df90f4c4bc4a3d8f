// Comparison: finds the keys of a range that differ between the edge and the hub, by digests.
//
// A range that differs is split at the edge's own keys, until one side has so few keys in it that
// listing is cheaper. A key that changes meanwhile may be missed: the watches name those.
#ifndef SLIPSTREAM_NODE_MIRROR_COMPARISON_H_
#define SLIPSTREAM_NODE_MIRROR_COMPARISON_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "node/mirror/callbacks.h"
#include "node/mirror/edge_side.h"

namespace slipstream::node {

// The two sides, and the way of their replies. All must outlive whoever holds this.
struct MirrorSides {
  EdgeSide& edge;
  MirrorSide& hub;
  Callbacks& callbacks;
};

// The digests of one whole range.
struct MirrorRoots {
  RangeDigest edge;
  RangeDigest hub;
  uint64_t cluster_id = 0;  // Of the hub.
  // As RangeDigests::has_damage.
  bool hub_has_damage = false;
  bool edge_has_damage = false;
};

// Asks both sides, at QUORUM. An error ends the callbacks, here as in all of this folder.
void ReadRoots(const MirrorSides& sides, const storage::ListRange& range,
               std::function<void(const MirrorRoots&)> then);

struct ComparisonOptions {
  size_t part_count = 16;       // Of a range that is split.
  size_t page_keys_max = 1000;  // At least 2.
};

// Not thread-safe. It must live until its step or the callbacks have ended.
class Comparison {
 public:
  using Found = std::function<void(std::vector<std::string> keys)>;

  Comparison(const MirrorSides& sides, const ComparisonOptions& options,
             const storage::ListRange& range, const MirrorRoots& roots);

  bool is_done() const { return listings_.empty() && to_split_.empty() && to_ask_.empty(); }
  // Whether the hub may have keys that it has left out of its answers so far.
  bool has_missed_damage() const { return has_missed_damage_; }

  // Takes at most one round trip to the hub, and hands `then` the keys that it has found. `then`
  // may destroy the comparison.
  void Step(Found then);

 private:
  struct Listing {
    MirrorSide* side;
    storage::ListRange range;
  };

  struct Split {
    storage::ListRange range;
    uint64_t stride = 1;  // Keys in each part.
    // How far the edge's keys have been read.
    std::string last_key = {};
    uint64_t seen_count = 0;
    size_t part_count = 0;
  };

  void Judge(const storage::ListRange& range, const RangeDigest& edge, const RangeDigest& hub);
  void AddListing(MirrorSide* side, const storage::ListRange& range);
  void ListSome();
  void SplitNext();
  void Ask();
  void EndStep();

  const MirrorSides sides_;
  const ComparisonOptions options_;
  std::deque<Listing> listings_;
  std::vector<Split> to_split_;  // A stack, so that its size follows the depth.
  std::vector<storage::ListRange> to_ask_;
  bool has_missed_damage_ = false;

  // Of the step under way.
  Found then_;
  std::vector<std::string> found_;
  size_t open_count_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_COMPARISON_H_
