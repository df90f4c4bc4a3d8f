// OwnClock: the one state of a node's wall clock, for all of its threads. It finds steps and
// suspends in the readings that it is given, and leaves the rules to gossip::ClockStanding.
#ifndef SLIPSTREAM_NODE_CLOCK_OWN_CLOCK_H_
#define SLIPSTREAM_NODE_CLOCK_OWN_CLOCK_H_

#include <atomic>
#include <cstdint>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/clock_standing.h"
#include "node/clock/clock_trust.h"

namespace slipstream::node {

// Thread-safe. The accessors take no lock, as each call of a client uses them.
class OwnClock {
 public:
  // `reads` is told whether the clock may judge expiry, and must outlive this object.
  OwnClock(absl::Duration skew_max, ClockTrust* reads) : reads_(*reads), standing_(skew_max) {}

  // Takes a reading of the clocks. `time_suspended` returns for how long the machine has been
  // suspended so far, which `steady` does not count; it is rarely called. Returns whether the
  // clocks are to be compared anew.
  bool Observe(absl::Time wall, absl::Duration steady,
               absl::FunctionRef<absl::Duration()> time_suspended) ABSL_LOCKS_EXCLUDED(mutex_);

  // Runs `change`, which must be short, on the standing.
  void Change(absl::FunctionRef<void(gossip::ClockStanding&)> change) ABSL_LOCKS_EXCLUDED(mutex_);
  // As ClockStanding::AheadOf.
  absl::optional<absl::Duration> AheadOf(const std::string& endpoint) const
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Says whether there is another member.
  void set_has_peers(bool has_peers) ABSL_LOCKS_EXCLUDED(mutex_);

  // These are as those of ClockStanding.
  gossip::ClockStanding::Trust trust() const { return trust_.load(); }
  bool is_trusted() const { return trust() == gossip::ClockStanding::Trust::kTrusted; }
  bool is_awaited() const { return is_awaited_.load(); }
  absl::Duration error() const { return absl::Milliseconds(error_ms_.load()); }
  uint64_t era() const { return era_.load(); }

 private:
  static constexpr int64_t kUnknown = INT64_MIN;

  void Publish() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  ClockTrust& reads_;
  mutable absl::Mutex mutex_;
  gossip::ClockStanding standing_ ABSL_GUARDED_BY(mutex_);
  bool has_peers_ ABSL_GUARDED_BY(mutex_) = true;
  absl::Duration time_suspended_ ABSL_GUARDED_BY(mutex_);
  // These change only under the lock.
  std::atomic<int64_t> offset_ms_ = kUnknown;  // Of the wall clock from the steady one.
  std::atomic<gossip::ClockStanding::Trust> trust_ = gossip::ClockStanding::Trust::kUnproven;
  std::atomic<bool> is_awaited_ = true;
  std::atomic<int64_t> error_ms_ = 0;
  std::atomic<uint64_t> era_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_CLOCK_OWN_CLOCK_H_
