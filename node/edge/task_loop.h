// TaskLoop: an Executor that is one thread, with the steady clock.
#ifndef SLIPSTREAM_NODE_EDGE_TASK_LOOP_H_
#define SLIPSTREAM_NODE_EDGE_TASK_LOOP_H_

#include <map>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/mirror/callbacks.h"
#include "node/threads/steady_condition.h"

namespace slipstream::node {

// Thread-safe.
class TaskLoop final : public Executor {
 public:
  TaskLoop() : thread_([this] { Run(); }) {}
  ~TaskLoop() override { Stop(); }

  void RunAfter(absl::Duration delay, Task task) override ABSL_LOCKS_EXCLUDED(mutex_);

  // Runs `task` on the caller's thread, between two others, and returns its result. It works after
  // Stop too. Not from a task.
  template <typename Function>
  auto RunNow(Function task) ABSL_LOCKS_EXCLUDED(turn_mutex_) {
    absl::MutexLock lock(&turn_mutex_);
    return task();
  }

  // Ends the thread, and drops the tasks that wait or come later. Not from a task. The owner must
  // call it, as waiting tasks may hold shares of the loop.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void Run() ABSL_LOCKS_EXCLUDED(mutex_, turn_mutex_);
  // Returns null after Stop.
  Task AwaitNext() ABSL_LOCKS_EXCLUDED(mutex_);

  absl::Mutex turn_mutex_;  // Held while a task runs.
  absl::Mutex mutex_;
  std::multimap<absl::Duration, Task> tasks_ ABSL_GUARDED_BY(mutex_);  // By when they are due.
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_news_ ABSL_GUARDED_BY(mutex_) = false;
  SteadyCondition news_;
  std::thread thread_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_TASK_LOOP_H_
