#include "node/threads/disk_monitor.h"

#include <utility>

#include "gossip/marks/disk_state.h"
#include "node/threads/real_clock.h"
#include "storage/io/disk_full.h"

namespace slipstream::node {

DiskMonitor::DiskMonitor(Replica* replica, const Maintenance* maintenance, StallWatch* stalls,
                         absl::AnyInvocable<void()> on_look)
    : replica_(*replica),
      maintenance_(*maintenance),
      stalls_(*stalls),
      on_look_(std::move(on_look)) {
  thread_ = std::thread([this] { Run(); });
}

DiskMonitor::~DiskMonitor() {
  {
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    stopped_.Notify();
  }
  thread_.join();
  stalls_.Stop();
}

void DiskMonitor::Run() {
  while (true) {
    stalls_.Beat(Uptime());
    {
      absl::MutexLock lock(&mutex_);
      if (stopped_.Await(&mutex_, absl::Condition(&stopping_), DiskWatch::kPeriod)) return;
    }
    replica_.store().disk().Look(FindSpace());
    on_look_();
  }
}

DiskWatch::Space DiskMonitor::FindSpace() const {
  // The log has its next segment in advance, so the small files may be the first to find no space.
  const bool is_full = storage::IsDiskFull(maintenance_.space_error()) ||
                       storage::IsDiskFull(replica_.store().members().save_error()) ||
                       storage::IsDiskFull(replica_.store().keeper().save_error());
  return is_full ? DiskWatch::Space::kNone : DiskWatch::Space::kEnough;
}

}  // namespace slipstream::node
