// ClockTrust: what a node's clock may decide about expiry. A clock that differs from those of most
// members decides nothing, and one that was ahead has dropped values that others must heal.
// The rules: docs/internals/collection.md, "Wrong clocks".
#ifndef SLIPSTREAM_NODE_CLOCK_CLOCK_TRUST_H_
#define SLIPSTREAM_NODE_CLOCK_CLOCK_TRUST_H_

#include <atomic>
#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "storage/engine.h"
#include "storage/engine_results.h"
#include "storage/engine_stats.h"

namespace slipstream::node {

// The clock of one read. If it is disputed, the read is made as if nothing had expired, and is
// refused when it meets a key that expires.
class ReadClock {
 public:
  ReadClock(absl::Time now, bool is_disputed) : now_(now), is_disputed_(is_disputed) {}

  bool is_disputed() const { return is_disputed_; }
  // The time to read at.
  absl::Time time() const { return is_disputed_ ? absl::UnixEpoch() : now_; }
  // UNAVAILABLE (CLOCK_WRONG) if the clock may not judge a key with this expiry.
  absl::Status Check(uint64_t expires_at_ms) const {
    return is_disputed_ && expires_at_ms != 0 ? DisputedError() : absl::OkStatus();
  }
  static absl::Status DisputedError();

 private:
  absl::Time now_;
  bool is_disputed_;
};

// Thread-safe.
class ClockTrust {
 public:
  // What the protocol knows of the clock. A node that cannot compare it has no dispute.
  struct Standing {
    bool is_disputed = false;
    bool has_peers = false;
  };
  void set_standing(const Standing& standing) {
    is_disputed_.store(standing.is_disputed, std::memory_order_relaxed);
    has_peers_.store(standing.has_peers, std::memory_order_relaxed);
  }
  bool is_disputed() const { return is_disputed_.load(std::memory_order_relaxed); }

  ReadClock ForRead(absl::Time now) const { return {now, is_disputed()}; }
  // As ReadClock::Check. DATA_LOSS (RECORD_DAMAGED) for a lost value that Step has yet to find.
  absl::Status Check(const storage::ReadResult& read, const ReadClock& clock) const;

  // One bounded step of Engine::FindLostValues, with its result. For one thread at a time.
  absl::StatusOr<bool> Step(storage::Engine& engine, absl::Time wall) ABSL_LOCKS_EXCLUDED(mutex_);
  // Whether a reader with `clock` may meet lost values that no search has put into quarantine.
  bool NeedsSearch(const ReadClock& clock) const;
  // A step of that search, for any thread.
  absl::StatusOr<bool> Search(storage::Engine& engine, absl::Time wall);
  // Takes note of what a step has found, or a peer has healed. A node alone gives it up at once.
  void Count(const storage::EngineStats& stats) ABSL_LOCKS_EXCLUDED(mutex_);

  // The lost values that wait to be healed, as of the last count.
  storage::LostValueStats lost() const ABSL_LOCKS_EXCLUDED(mutex_);
  // No member has those of `asked`. They count as absent from now on, unless more were lost since.
  void GiveUp(const storage::LostValueStats& asked) ABSL_LOCKS_EXCLUDED(mutex_);
  // How many values were given up since the start.
  uint64_t given_up_count() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  // Whether a reader with `clock` takes a value that was dropped early for one that peers heal.
  bool AwaitsHealing(const ReadClock& clock) const;

  std::atomic<bool> is_disputed_ = false;
  std::atomic<bool> has_peers_ = true;
  // A dropped value that expires after this, and after the present, is lost. Set under the lock.
  std::atomic<uint64_t> given_up_until_ms_ = 0;
  // The wall clock when the last search has ended; the greatest value if none has judged.
  std::atomic<int64_t> searched_at_ms_ = INT64_MAX;

  mutable absl::Mutex mutex_;
  absl::Time last_wall_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  storage::LostValueStats lost_ ABSL_GUARDED_BY(mutex_);
  uint64_t given_up_count_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_CLOCK_CLOCK_TRUST_H_
