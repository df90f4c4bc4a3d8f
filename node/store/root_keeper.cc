#include "node/store/root_keeper.h"

#include "storage/io/shared_thread.h"

namespace slipstream::node {

absl::optional<base::Digest> RootKeeper::Settle(const Work& effort) {
  storage::NoteDiskWait("settling the tree");
  const auto has_effort_left = [&, before = work_()] {
    const Work now = work_();
    return now.entry_count - before.entry_count < effort.entry_count &&
           now.read_count - before.read_count < effort.read_count;
  };
  const uint64_t change_count = tree_.mark_count();
  const absl::optional<base::Digest> root = tree_.RootWhile(has_effort_left);

  absl::MutexLock lock(&mutex_);
  // Another caller may have got further meanwhile.
  if (change_count > change_count_ || (change_count == change_count_ && root.has_value())) {
    root_ = root;
    change_count_ = change_count;
  }
  return root;
}

RootKeeper::Published RootKeeper::published() const {
  absl::MutexLock lock(&mutex_);
  const uint64_t lag = tree_.mark_count() - change_count_;
  if (!root_.has_value() || lag > kLagMax) return {};
  return {.root = root_, .is_current = lag == 0};
}

}  // namespace slipstream::node
