#include "node/edge/task_loop.h"

#include <utility>

#include "node/threads/real_clock.h"

namespace slipstream::node {

void TaskLoop::RunAfter(absl::Duration delay, Task task) {
  absl::MutexLock lock(&mutex_);
  if (is_stopped_) return;
  tasks_.emplace(SteadyNow() + delay, std::move(task));
  has_news_ = true;
  news_.Notify();
}

void TaskLoop::Stop() {
  std::multimap<absl::Duration, Task> dropped;
  {
    absl::MutexLock lock(&mutex_);
    if (std::exchange(is_stopped_, true)) return;
    dropped.swap(tasks_);
    has_news_ = true;
    news_.Notify();
  }
  thread_.join();
}

void TaskLoop::Run() {
  while (Task task = AwaitNext()) RunNow(std::move(task));
}

Executor::Task TaskLoop::AwaitNext() {
  absl::MutexLock lock(&mutex_);
  while (!is_stopped_) {
    const absl::Duration wait =
        tasks_.empty() ? absl::Hours(1) : tasks_.begin()->first - SteadyNow();
    if (wait <= absl::ZeroDuration()) return std::move(tasks_.extract(tasks_.begin()).mapped());
    has_news_ = false;
    news_.Await(&mutex_, absl::Condition(&has_news_), wait);
  }
  return nullptr;
}

}  // namespace slipstream::node
