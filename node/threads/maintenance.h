// Maintenance: the thread that calls the engine's and the tree's background steps, a little at a
// time, so that neither a write nor a root has to do it all; and that searches for damage when
// there is nothing else to do.
//
// It has ordinary priority, and does not pause while there is work: what it leaves undone, writers
// would have to do while their clients wait.
#ifndef SLIPSTREAM_NODE_THREADS_MAINTENANCE_H_
#define SLIPSTREAM_NODE_THREADS_MAINTENANCE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "gossip/marks/troubles.h"
#include "merkle/settle_schedule.h"
#include "node/replica/replica.h"
#include "node/replica/replica_types.h"
#include "node/threads/scrub_schedule.h"
#include "node/threads/steady_condition.h"

namespace slipstream::node {

struct MaintenanceOptions {
  // The pause when there is nothing to do.
  absl::Duration period = absl::Milliseconds(50);
  // Steps of the search for damage in a period.
  size_t steps_max = 1;
  // Tries that fail, as on a full disk, get rarer up to this.
  absl::Duration retry_period_max = absl::Seconds(5);
  ScrubOptions scrub = {};
  // Told of each step of the search that found damage, and of what others came across, in the same
  // form; from the thread. May be empty. Must not block.
  std::function<void(const ScrubStep&)> on_damage;
  // Asked each second, from the thread, what is wrong with the machine. May be empty.
  std::function<gossip::Troubles()> find_troubles;
};

// Thread-safe.
class Maintenance {
 public:
  using FailureHandler = absl::AnyInvocable<void(const absl::Status&)>;

  // Starts the thread. `replica` must outlive this. `on_failure` is called once, from the thread,
  // if the engine has failed: it must not block, nor destroy this.
  Maintenance(Replica* replica, const MaintenanceOptions& options, FailureHandler on_failure);
  ~Maintenance() { Stop(); }
  Maintenance(const Maintenance&) = delete;
  Maintenance& operator=(const Maintenance&) = delete;

  // Ends the thread. May be called again.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

  // Changes MaintenanceOptions::scrub from the next burst of work on.
  void SetScrubOptions(const ScrubOptions& options) ABSL_LOCKS_EXCLUDED(mutex_);

  // Why the engine's last step found no space for the log, nor any to free; OK if it did.
  absl::Status space_error() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void Run(FailureHandler on_failure) ABSL_LOCKS_EXCLUDED(mutex_);
  // Does one burst of work and returns whether there is more; not OK if the engine has failed.
  absl::StatusOr<bool> Step();
  // Hashes some of what has changed in the tree, if that is due. Returns the pause until it
  // wants to go on, at most a period.
  absl::Duration SettleSome();
  // Calls the engine's steps, unless it is too early to try again after an error; returns whether
  // there are more.
  bool MaintainEngine() ABSL_LOCKS_EXCLUDED(mutex_);
  void SetSpaceError(const absl::Status& status) ABSL_LOCKS_EXCLUDED(mutex_);

  // Takes as many steps of the search for damage as its pace allows.
  void ScrubSome();
  void TellFoundDamage();
  void TellTroubles();

  Replica* const replica_;
  const MaintenanceOptions options_;
  mutable absl::Mutex mutex_;
  ScrubOptions scrub_options_ ABSL_GUARDED_BY(mutex_);
  absl::Status space_error_ ABSL_GUARDED_BY(mutex_);
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  SteadyCondition stopped_;
  // Of the thread alone.
  size_t skipped_period_count_ = 0;  // Since the last try.
  size_t periods_to_skip_ = 0;
  bool lacks_space_ =
      false;  // From a step that found none until all work is done, or has gone well.
  absl::Duration failed_at_ = absl::ZeroDuration();  // By the steady clock.
  merkle::SettleSchedule settle_schedule_;
  absl::Duration rooted_at_ = -absl::InfiniteDuration();  // When a step last reached a root.
  ScrubSchedule scrub_schedule_;
  absl::Status engine_error_;      // Of the engine's last step, but for a lack of space.
  absl::Status scrub_error_;       // The last one of the present search, or of the last whole one.
  bool has_scrub_failed_ = false;  // The present one.
  absl::Duration next_troubles_at_ = absl::ZeroDuration();
  std::thread thread_;  // Made by the constructor, joined by Stop.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_MAINTENANCE_H_
