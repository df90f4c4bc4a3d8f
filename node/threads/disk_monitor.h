// DiskMonitor: the thread that looks at a replica's DiskWatch. It never waits for the disk.
#ifndef SLIPSTREAM_NODE_THREADS_DISK_MONITOR_H_
#define SLIPSTREAM_NODE_THREADS_DISK_MONITOR_H_

#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "node/replica/replica.h"
#include "node/threads/maintenance.h"
#include "node/threads/stall_watch.h"
#include "node/threads/steady_condition.h"

namespace slipstream::node {

// Thread-safe.
class DiskMonitor {
 public:
  // Starts the thread, which also gives `stalls` its beats. All three must outlive the monitor.
  // `on_look` runs on that thread after each look, and must not block.
  DiskMonitor(Replica* replica, const Maintenance* maintenance, StallWatch* stalls,
              absl::AnyInvocable<void()> on_look);
  ~DiskMonitor();
  DiskMonitor(const DiskMonitor&) = delete;
  DiskMonitor& operator=(const DiskMonitor&) = delete;

 private:
  void Run() ABSL_LOCKS_EXCLUDED(mutex_);
  DiskWatch::Space FindSpace() const;

  Replica& replica_;
  const Maintenance& maintenance_;
  StallWatch& stalls_;
  absl::AnyInvocable<void()> on_look_;

  absl::Mutex mutex_;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  SteadyCondition stopped_;

  std::thread thread_;  // Made by the constructor, joined by the destructor.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_DISK_MONITOR_H_
