// DiskWatch: finds out whether the node's disk hangs, is very slow, or is full.
//
// A thread that hangs cannot say so. So those that wait for the disk on behalf of calls note that
// here, and one that never touches the disk looks at their notes. Time is counted in those looks,
// so a machine that was paused does not blame its disk.
#ifndef SLIPSTREAM_NODE_STORE_DISK_WATCH_H_
#define SLIPSTREAM_NODE_STORE_DISK_WATCH_H_

#include <atomic>
#include <cstdint>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "gossip/marks/disk_state.h"
#include "gossip/marks/troubles.h"

namespace slipstream::node {

// Thread-safe. No method waits for the disk.
class DiskWatch {
 public:
  // Notes a wait for the disk for as long as it lives. Thread-compatible.
  class Operation {
   public:
    // `watch` must outlive this object.
    explicit Operation(DiskWatch* watch);
    ~Operation();
    Operation(const Operation&) = delete;
    Operation& operator=(const Operation&) = delete;

   private:
    DiskWatch& watch_;
    absl::Duration begin_;
  };

  // Brings the state up to date, and returns it. To be called once in each kPeriod.
  enum class Space { kEnough, kNone };
  gossip::DiskState Look(Space space) ABSL_LOCKS_EXCLUDED(mutex_);

  gossip::DiskState state() const { return state_.load(); }
  bool hangs() const { return state() == gossip::DiskState::kHanging; }

  // Notes a call of a peer, and returns for how long there has been none.
  void NoteCall() { silent_look_count_.store(0, std::memory_order_relaxed); }
  absl::Duration silence() const { return silent_look_count_.load() * kPeriod; }
  // The same for the views that the protocol publishes, whose thread may wait for the disk.
  void NoteView() { viewless_look_count_.store(0, std::memory_order_relaxed); }
  absl::Duration view_age() const { return viewless_look_count_.load() * kPeriod; }

  // What the background work has last found wrong with the machine, and its last error of the
  // device; OK once that work succeeds again.
  void NoteTroubles(const gossip::Troubles& troubles, absl::Status error)
      ABSL_LOCKS_EXCLUDED(mutex_);
  gossip::Troubles troubles() const ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Status error() const ABSL_LOCKS_EXCLUDED(mutex_);

  // As EngineStats::reserved_bytes, for those who must not wait for the engine.
  void set_reserved_bytes(uint64_t bytes) { reserved_bytes_ = bytes; }
  uint64_t reserved_bytes() const { return reserved_bytes_; }

  static constexpr absl::Duration kPeriod = absl::Milliseconds(250);
  // The disk hangs while one operation has lasted this long. Peers have given their calls up by
  // then.
  static constexpr absl::Duration kHangTime = absl::Seconds(5);
  // It is very slow once operations of over kSlowTime each have filled kSlowSum, until there has
  // been no such operation for kCalmTime.
  static constexpr absl::Duration kSlowTime = absl::Seconds(1);
  static constexpr absl::Duration kSlowSum = absl::Seconds(3);
  static constexpr absl::Duration kCalmTime = absl::Seconds(10);

 private:
  std::atomic<gossip::DiskState> state_ = gossip::DiskState::kSound;

  std::atomic<uint64_t> reserved_bytes_ = 0;
  std::atomic<int64_t> silent_look_count_ = 0;
  std::atomic<int64_t> viewless_look_count_ = 0;
  mutable absl::Mutex mutex_;
  gossip::Troubles troubles_ ABSL_GUARDED_BY(mutex_);
  absl::Status error_ ABSL_GUARDED_BY(mutex_);
  absl::Duration now_ ABSL_GUARDED_BY(mutex_);
  std::vector<absl::Duration> begins_ ABSL_GUARDED_BY(mutex_);  // One for each operation, rising.
  absl::Duration slow_sum_ ABSL_GUARDED_BY(mutex_);
  absl::Duration slow_at_ ABSL_GUARDED_BY(mutex_);  // When a look last found a slow operation.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_DISK_WATCH_H_
