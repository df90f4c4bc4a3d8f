// CallGate: how much the node takes on at once. Each call enters before it does anything and holds
// a ticket until its answer has left; beyond the limits the caller is told to come back later.
#ifndef SLIPSTREAM_NODE_THREADS_CALL_GATE_H_
#define SLIPSTREAM_NODE_THREADS_CALL_GATE_H_

#include <atomic>
#include <cstddef>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/threads/steady_condition.h"

namespace slipstream::node {

struct CallLimits {
  size_t calls_max = 4096;
  size_t bytes_max = 512 << 20;  // Of the requests and answers that these calls hold in memory.
};

// Thread-safe, lock-free until it drains.
class CallGate {
 public:
  // A call's place; gives back what it holds when it is destroyed. Thread-compatible. Movable; one
  // that is default-made or moved from holds nothing.
  class Ticket {
   public:
    Ticket() = default;
    Ticket(Ticket&& other) noexcept;
    Ticket& operator=(Ticket&& other) noexcept;
    ~Ticket() { Release(); }

    // Holds `bytes` more, or RESOURCE_EXHAUSTED (TOO_BUSY) and holds what it held.
    absl::Status AddBytes(size_t bytes);
    // Gives back `bytes`, of those added.
    void RemoveBytes(size_t bytes);
    // Holds `bytes` in all from now on; errors as AddBytes, only if that is more than it held.
    absl::Status HoldBytes(size_t bytes);

   private:
    friend class CallGate;
    explicit Ticket(CallGate* gate) : gate_(gate) {}
    void Release();

    CallGate* gate_ = nullptr;
    size_t bytes_ = 0;
  };

  explicit CallGate(const CallLimits& limits) { SetLimits(limits); }
  CallGate(const CallGate&) = delete;
  CallGate& operator=(const CallGate&) = delete;

  // Lets a call in. RESOURCE_EXHAUSTED (TOO_BUSY) beyond calls_max; UNAVAILABLE (DRAINING) once
  // StartDraining was called. The gate must outlive the ticket.
  absl::StatusOr<Ticket> Enter();

  // For calls that enter, and bytes that are added, from now on.
  void SetLimits(const CallLimits& limits) {
    calls_max_.store(limits.calls_max, std::memory_order_relaxed);
    bytes_max_.store(limits.bytes_max, std::memory_order_relaxed);
  }

  // While this is set, Enter returns UNAVAILABLE (DISK_HANGS).
  void set_disk_hangs(bool disk_hangs) { disk_hangs_.store(disk_hangs); }
  // Returns whether it has refused a call for that reason since it was last asked.
  bool TakeRefusal() { return has_refused_.exchange(false); }

  // From now on nobody enters.
  void StartDraining() { draining_.store(true); }
  bool draining() const { return draining_.load(); }
  // After StartDraining: waits until nobody is inside, for `timeout` at most.
  void AwaitIdle(absl::Duration timeout) ABSL_LOCKS_EXCLUDED(idle_mutex_);
  // After StartDraining: waits for `time`, in which calls that are on their way get their refusal.
  void Linger(absl::Duration time) ABSL_LOCKS_EXCLUDED(idle_mutex_);
  // Ends AwaitIdle and Linger, now and later, whoever is inside.
  void StopAwaiting() ABSL_LOCKS_EXCLUDED(idle_mutex_);

  // Calls that hold a ticket, and their bytes.
  size_t call_count() const { return calls_.load(std::memory_order_relaxed); }
  size_t byte_count() const { return bytes_.load(std::memory_order_relaxed); }
  size_t bytes_max() const { return bytes_max_.load(std::memory_order_relaxed); }

 private:
  void Leave() ABSL_LOCKS_EXCLUDED(idle_mutex_);
  bool IsStopped() const { return stopped_.load(); }
  bool IsIdleOrStopped() const { return calls_.load() == 0 || IsStopped(); }

  std::atomic<size_t> calls_max_;
  std::atomic<size_t> bytes_max_;
  std::atomic<size_t> calls_ = 0;
  std::atomic<size_t> bytes_ = 0;
  std::atomic<bool> draining_ = false;
  std::atomic<bool> disk_hangs_ = false;
  std::atomic<bool> has_refused_ = false;
  std::atomic<bool> stopped_ = false;  // AwaitIdle and Linger wait no longer.
  absl::Mutex idle_mutex_;             // Guards nothing: they look and sleep under it.
  SteadyCondition idle_;
};

// UNAVAILABLE (DRAINING): what a call gets that comes, or is still open, while the node leaves.
absl::Status DrainingError();

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_CALL_GATE_H_
