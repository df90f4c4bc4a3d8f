// ClientWatch: the calls that a client may hold open for as long as it likes, and the thread that
// ends those whose clients have gone silent. Their bytes are counted by the CallGate, like those of
// every call.
#ifndef SLIPSTREAM_NODE_THREADS_CLIENT_WATCH_H_
#define SLIPSTREAM_NODE_THREADS_CLIENT_WATCH_H_

#include <cstddef>
#include <set>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/threads/steady_condition.h"

namespace slipstream::node {

struct WatchLimits {
  size_t open_max = 1024;
  // After so long without a word of its client a call ends: within this and a quarter more.
  absl::Duration idle_timeout = absl::Seconds(30);
};

class WatchedCall {
 public:
  virtual ~WatchedCall() = default;
  // Ends, or gives a sign of life, if nothing has passed for `idle_timeout` before `now`, of the
  // steady clock. Must not wait for that.
  virtual void HandleSilence(absl::Duration now, absl::Duration idle_timeout) = 0;
};

// Thread-safe.
class ClientWatch {
 public:
  // Starts the thread. `what` is watched: "transactions".
  ClientWatch(std::string what, const WatchLimits& limits);
  // All must have been removed.
  ~ClientWatch();
  ClientWatch(const ClientWatch&) = delete;
  ClientWatch& operator=(const ClientWatch&) = delete;

  // For the calls that are open, too; but none is ended for there being too many.
  void SetLimits(const WatchLimits& limits) ABSL_LOCKS_EXCLUDED(mutex_);

  // RESOURCE_EXHAUSTED (TOO_BUSY) if there are too many.
  absl::Status Add(WatchedCall* call) ABSL_LOCKS_EXCLUDED(mutex_);
  // Does nothing if it was not added. Waits for a HandleSilence of it that is under way.
  void Remove(WatchedCall* call) ABSL_LOCKS_EXCLUDED(mutex_);

  size_t count() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void Run() ABSL_LOCKS_EXCLUDED(mutex_);

  const std::string what_;
  mutable absl::Mutex mutex_;
  WatchLimits limits_ ABSL_GUARDED_BY(mutex_);
  std::set<WatchedCall*> calls_ ABSL_GUARDED_BY(mutex_);
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  bool must_look_ ABSL_GUARDED_BY(mutex_) = false;  // At once, as something has changed.
  SteadyCondition changed_;
  std::thread thread_;  // Made by the constructor, joined by the destructor.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_CLIENT_WATCH_H_
