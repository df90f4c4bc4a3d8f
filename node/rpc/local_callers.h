// LocalCallers: the clients for which calls are made from within the process, as those of HTTP.
// Such a call has no connection that could end, so the service asks here whether its client has
// gone.
#ifndef SLIPSTREAM_NODE_RPC_LOCAL_CALLERS_H_
#define SLIPSTREAM_NODE_RPC_LOCAL_CALLERS_H_

#include <atomic>
#include <cstdint>
#include <functional>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"
#include "grpcpp/client_context.h"
#include "grpcpp/server_context.h"

namespace slipstream::node {

// Thread-safe.
class LocalCallers {
 public:
  // Makes `is_gone` answer for the call of `context`, which has not begun, until Remove is given
  // the result. It must not block.
  uint64_t Add(grpc::ClientContext& context, std::function<bool()> is_gone)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void Remove(uint64_t id) ABSL_LOCKS_EXCLUDED(mutex_);

  // Returns false for a call that was not added.
  bool IsGone(const grpc::ServerContextBase& context) const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  mutable absl::Mutex mutex_;
  uint64_t last_id_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::flat_hash_map<uint64_t, std::function<bool()>> callers_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> has_any_ = false;  // It spares other calls the search of their metadata.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_LOCAL_CALLERS_H_
