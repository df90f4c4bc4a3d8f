// The threads on which gRPC++ runs callbacks, and two of their habits that a node cannot live with.
// They and their queue are shared by all servers and channels of the process.
#ifndef SLIPSTREAM_NODE_THREADS_CALLBACK_THREADS_H_
#define SLIPSTREAM_NODE_THREADS_CALLBACK_THREADS_H_

#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "node/threads/steady_condition.h"

namespace slipstream::node {

// Keeps the threads for the life of the process. Otherwise whoever lets go of them last destroys
// them. A call holds its channel, so that can be one of those very threads, which then reads the
// freed queue. Thread-safe.
void KeepCallbackThreads();

// Makes the calling thread a storage::SharedThread for good, if it is one of them. gRPC has no hook
// for their start, and also runs callbacks on threads that call it. Thread-safe.
void MarkIfCallbackThread();

// Each of the threads sleeps for 100 ms after a second without an event, and while all do, no
// socket is read. This gives them an event more often than that, so that one is always awake.
// Thread-safe.
class CallbackWaker {
 public:
  CallbackWaker();
  ~CallbackWaker();

  CallbackWaker(const CallbackWaker&) = delete;
  CallbackWaker& operator=(const CallbackWaker&) = delete;

 private:
  void Run() ABSL_LOCKS_EXCLUDED(mutex_);

  absl::Mutex mutex_;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  SteadyCondition stopped_;
  std::thread thread_;  // Made by the constructor, joined by the destructor.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_CALLBACK_THREADS_H_
