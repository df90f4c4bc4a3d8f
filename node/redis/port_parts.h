// What the port gives its conversations.
#ifndef SLIPSTREAM_NODE_REDIS_PORT_PARTS_H_
#define SLIPSTREAM_NODE_REDIS_PORT_PARTS_H_

#include <functional>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "base/version.h"
#include "node/calls/access_log.h"
#include "node/redis/commands/shared.h"
#include "node/redis/key_latches.h"
#include "node/redis/key_queues.h"
#include "node/redis/standing.h"
#include "node/threads/call_gate.h"

namespace slipstream::node::redis {

// Runs a task on the loop of a conversation, never at once. Thread-safe.
using PostToLoop = std::function<void(absl::AnyInvocable<void()>)>;

// The greatest version that a port has written. Thread-safe.
class LastWritten {
 public:
  void Note(const base::Version& version) ABSL_LOCKS_EXCLUDED(mutex_);
  base::Version version() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  mutable absl::Mutex mutex_;
  base::Version version_ ABSL_GUARDED_BY(mutex_);
};

// Thread-safe, as the conversations of all loops share it. The parts must outlive them.
struct PortParts {
  Shared shared;
  CallGate* gate = nullptr;
  AccessLog* access_log = nullptr;
  std::function<void(Then)> run_on_script_thread;
  std::function<void(Then)> run_on_write_thread;
  Standing standing = {};
  KeyQueues queues = {};
  KeyLatches latches = {};
  LastWritten last_written = {};  // By the turns that have ended.
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_PORT_PARTS_H_
