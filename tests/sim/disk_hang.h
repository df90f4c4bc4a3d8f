// DiskHang: a disk that stops completing syncs while its node runs on.
//
// The simulator has no threads that could block. So a sync takes effect at once or not at all, and
// what its thread would do next is held here until the hang ends.
#ifndef SLIPSTREAM_TESTS_SIM_DISK_HANG_H_
#define SLIPSTREAM_TESTS_SIM_DISK_HANG_H_

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "absl/types/optional.h"
#include "node/store/disk_watch.h"

namespace slipstream::sim {

// Not thread-safe; owned by a NodeHost.
class DiskHang {
 public:
  using Action = std::function<void()>;

  void Begin() { is_on_ = true; }
  bool is_on() const { return is_on_; }

  // A thread has begun a sync. `watch` must live until End.
  void NoteSync(node::DiskWatch* watch) {
    if (!sync_.has_value()) sync_.emplace(watch);
  }
  void Hold(Action action) { held_.push_back(std::move(action)); }

  // Returns an action that runs `answer`, unless RefuseAnswers has run `refusal` before it.
  // That is for answers that wait for the log: a thread that hangs itself refuses nothing.
  Action Refusable(Action answer, Action refusal);
  // The node has noticed the hang: as CommitQueue::NoteHang.
  void RefuseAnswers();

  // That thread was the one of the protocol path, which takes no further step.
  void BlockProtocol() { blocks_protocol_ = true; }
  bool blocks_protocol() const { return blocks_protocol_; }

  // Returns what was held, in its order.
  std::vector<Action> End();
  // The node has died, and all that it held with it.
  void Forget();

 private:
  bool is_on_ = false;
  bool blocks_protocol_ = false;
  absl::optional<node::DiskWatch::Operation> sync_;
  std::vector<Action> held_;
  uint64_t last_answer_id_ = 0;
  std::map<uint64_t, Action> refusals_;  // By the id of the answer that waits.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_DISK_HANG_H_
