// DiskHang: a disk that stops completing syncs while its node runs on.
//
// The simulator has no threads that could block. So a sync takes effect at once or not at all, and
// what its thread would do next is held here until the hang ends.
#ifndef SLIPSTREAM_TESTS_SIM_DISK_HANG_H_
#define SLIPSTREAM_TESTS_SIM_DISK_HANG_H_

#include <functional>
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

  // That thread was the one of the protocol path, which takes no further step.
  void BlockProtocol() { blocks_protocol_ = true; }
  bool blocks_protocol() const { return blocks_protocol_; }

  // Returns what was held, in its order.
  std::vector<Action> End();

 private:
  bool is_on_ = false;
  bool blocks_protocol_ = false;
  absl::optional<node::DiskWatch::Operation> sync_;
  std::vector<Action> held_;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_DISK_HANG_H_
