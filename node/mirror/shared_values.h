// SharedValues: a pass over the values that a stopped upload and its hub both have, which no
// comparison finds. It notes them, or names those that the stop has fetched.

#ifndef SLIPSTREAM_NODE_MIRROR_SHARED_VALUES_H_
#define SLIPSTREAM_NODE_MIRROR_SHARED_VALUES_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "node/mirror/comparison.h"
#include "node/mirror/fence.h"
#include "node/mirror/mirror_state.h"
#include "node/mirror/notes.h"
#include "node/mirror/value_check.h"

namespace slipstream::node {

// Not thread-safe; owned by an errand.
class SharedValues {
 public:
  enum class Use { kNote, kFindFetched };

  // `state` and `fence` must outlive it.
  SharedValues(Use use, MirrorState* state, const MirrorSides& sides, const Fence* fence);

  bool is_done() const { return check_.is_done() && waiting_.empty(); }
  // Takes one step, and hands `then` the fetched keys that it has found. `then` may destroy it.
  void Step(std::function<void(std::vector<std::string>)> then);

 private:
  void TakeNotes(const std::vector<Note>& notes);
  void EndStep(std::vector<std::string> fetched = {});

  const Use use_;
  const size_t batch_keys_max_;
  const MirrorSides sides_;
  const Notes notes_;
  ValueCheck check_;
  std::deque<const ValueCheck::Value*> waiting_;  // Of the check's last step.
  std::function<void(std::vector<std::string>)> then_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_SHARED_VALUES_H_
