// Search: finds the keys that a dirty set has missed, as far as the set has room for them.
//
// It compares the two sides. But a hub that keeps the history has more keys than its edge, so such
// an upload looks for the edge's writes by their versions, and then checks the values that the edge
// stores.
#ifndef SLIPSTREAM_NODE_MIRROR_SEARCH_H_
#define SLIPSTREAM_NODE_MIRROR_SEARCH_H_

#include <cstdint>
#include <set>
#include <string>

#include "absl/types/optional.h"
#include "node/mirror/comparison.h"
#include "node/mirror/dirty_set.h"
#include "node/mirror/mirror_state.h"
#include "node/mirror/value_check.h"

namespace slipstream::node {

// Not thread-safe; owned by the follower or an errand.
class Search {
 public:
  // `state` and `dirty` must outlive the search. `on_step` runs after each of its steps.
  Search(MirrorState* state, const MirrorSides& sides, DirtySet* dirty, Executor::Task on_step);

  // Begins with roots that were read after DirtySet::NoteSearchBegins.
  void Compare(const MirrorRoots& roots);
  // Begins the next step, if one is due and none is under way.
  void Step();

  // Whether the set lacks nothing.
  bool is_done() const;
  // Whether all that it has found has left the set too.
  bool has_caught_up() const;
  // As that of the last comparison that has ended.
  bool has_missed_damage() const { return has_missed_damage_; }

 private:
  void CompareOn();
  void ListOn();
  void BeginCheck();
  void CheckOn();
  void AddDamagedKeys();
  void EndStep();

  MirrorState& state_;
  const MirrorSides sides_;
  DirtySet& dirty_;
  const Executor::Task on_step_;
  absl::optional<Comparison> comparison_;
  // These were dirty when it began. To add one again that a batch has taken would read it twice.
  std::set<std::string> due_;
  absl::optional<ValueCheck> check_;
  uint64_t found_count_;  // All that it has found has a lower number in the set.
  bool is_stepping_ = false;
  bool has_missed_damage_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_SEARCH_H_
