// PrefixRoots: the roots of the prefixes that a hub's edges mirror. It hashes a prefix when
// somebody asks and its keys have changed, so its work follows neither the edges nor the questions.
#ifndef SLIPSTREAM_NODE_EDGE_PREFIX_ROOTS_H_
#define SLIPSTREAM_NODE_EDGE_PREFIX_ROOTS_H_

#include <atomic>
#include <map>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/edge/task_loop.h"
#include "node/service/ranges/digest_run.h"
#include "node/service/service.h"

namespace slipstream::node {

struct PrefixRoot {
  absl::Time quiet_since;                 // No key was written after this.
  absl::optional<RangeDigest> root = {};  // The present one, if it is known.
  bool has_expiring = false;              // Keys may have left it since `quiet_since`.
};

// Thread-safe.
class PrefixRoots {
 public:
  // Both must outlive this object, and `loop` must be stopped before it goes.
  PrefixRoots(const Service* service, TaskLoop* loop);
  ~PrefixRoots();

  // Hashes until `deadline`, of the steady clock, and may wait for the disk meanwhile. The next
  // call goes on from there.
  PrefixRoot Look(const std::string& prefix, absl::Duration deadline) ABSL_LOCKS_EXCLUDED(mutex_);
  // Stops watching the prefixes that nobody has asked for in a while.
  void ForgetUnused() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  class Watched;

  void TakeChanges(const std::string& prefix) ABSL_LOCKS_EXCLUDED(mutex_);

  const Service& service_;
  TaskLoop& loop_;
  absl::Mutex mutex_;  // Held while it hashes: whoever else asks needs the same roots.
  std::map<std::string, std::unique_ptr<Watched>> watched_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_PREFIX_ROOTS_H_
