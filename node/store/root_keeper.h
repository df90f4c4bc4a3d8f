// RootKeeper: the one place where a node settles its Merkle tree. It publishes each root that it
// reaches, and gossip only reads that: docs/internals/merkle.md, "Who hashes".
#ifndef SLIPSTREAM_NODE_STORE_ROOT_KEEPER_H_
#define SLIPSTREAM_NODE_STORE_ROOT_KEEPER_H_

#include <cstdint>
#include <functional>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "merkle/tree.h"

namespace slipstream::node {

// Thread-safe.
class RootKeeper {
 public:
  struct Work {
    uint64_t entry_count = 0;  // Entries visited.
    uint64_t read_count = 0;   // Reads of the disk.
  };
  static constexpr Work kLittle{10'000, 32};    // A step in the background.
  static constexpr Work kSome{50'000, 160};     // A turn of a repair.
  static constexpr Work kBrief{150'000, 32};    // Well below a second, on a slow disk too.
  static constexpr Work kMuch{500'000, 1'600};  // Up to a second on a fast disk.

  // A root that lacks more changes than this is not told any more.
  static constexpr uint64_t kLagMax = 2'000;

  // `work` tells what all threads have done so far, so settling yields to a busy disk.
  RootKeeper(merkle::Tree* tree, std::function<Work()> work)
      : tree_(*tree), work_(std::move(work)) {}

  // Hashes until it has a root with all changes from before the call, and returns that. Returns
  // none once it is past either part of `effort`; the next call then has less to do. May wait for
  // the disk.
  absl::optional<base::Digest> Settle(const Work& effort) ABSL_LOCKS_EXCLUDED(mutex_);

  Work work() const { return work_(); }

  struct Published {
    absl::optional<base::Digest> root;  // None while hashing does not keep up.
    bool is_current = false;            // No key has changed since.
  };
  // Never waits for the disk, or for hashing.
  Published published() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  merkle::Tree& tree_;
  const std::function<Work()> work_;

  mutable absl::Mutex mutex_;
  absl::optional<base::Digest> root_ ABSL_GUARDED_BY(mutex_);
  uint64_t change_count_ ABSL_GUARDED_BY(mutex_) = 0;  // The changes that `root_` surely has.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_ROOT_KEEPER_H_
