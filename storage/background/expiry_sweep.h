// ExpirySweep: which expired values may be dropped, and how many bytes of each segment they take.
//
// A record whose value has expired is current: its key keeps its leaf in the Merkle tree. So it
// does not count as dead, and compaction would not come for it. Now and then the mortal entries are
// gone through to find such records; no write has to keep an account of them. The same walk shows
// the entries to the Collector.
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_EXPIRY_SWEEP_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_EXPIRY_SWEEP_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "storage/background/collector.h"
#include "storage/background/spared_values.h"
#include "storage/location.h"
#include "storage/memory/mortal_walk.h"

namespace slipstream::storage {

// AllowDropping, may_drop, spared and NoteWritten are thread-safe; the rest is for one thread at a
// time.
class ExpirySweep {
 public:
  // `collector` may be null, and must outlive the sweep.
  explicit ExpirySweep(Collector* collector = nullptr) : collector_(collector) {}
  ExpirySweep(const ExpirySweep&) = delete;
  ExpirySweep& operator=(const ExpirySweep&) = delete;

  // Lets values be dropped that expire at `until_ms`, in Unix milliseconds, or before, and no
  // others.
  void AllowDropping(uint64_t until_ms) { until_ms_.store(until_ms, std::memory_order_relaxed); }
  // Whether the value of `entry` may be dropped, which that of a collectable one always may. Never
  // an empty one: nothing would be gained.
  bool may_drop(const Entry& entry) const;
  // The exceptions to that. They depend on keys, which only compaction sees.
  SparedValues& spared() { return spared_; }
  // Notes that compaction has copied a spared value, whose entry is now `located`.
  void NoteSpared(const LocatedEntry& located);

  // Notes that the log has got a value that expires at `expires_at_ms`, not 0.
  void NoteWritten(uint64_t expires_at_ms);

  // Looks at the next few entries, if there may be values that may be dropped since the last sweep
  // began; returns whether there are more to look at now. After a long sweep the next one waits for
  // three times as many calls, unless the collector wants it; for its doubt alone, far longer.
  // Errors as `walk`; the next call goes on from there.
  absl::StatusOr<bool> Step(MortalWalk walk);

  // Returns how many bytes of a segment are records whose value may be dropped, without their
  // headers, as of the last whole sweep. What was overwritten since is still counted.
  // It leaves out those that may be spared.
  uint64_t expired_bytes(uint64_t segment_number) const;
  // Returns those, without the ones that compaction has found to be spared.
  uint64_t doubtful_bytes(uint64_t segment_number) const;

 private:
  using BySegment = std::map<uint64_t, uint64_t>;
  struct Found {
    BySegment expired;
    BySegment doubtful;
  };

  bool IsDue();
  void Begin();
  uint64_t WalkedUntilMs() const;
  void Look(const LocatedEntry& located);

  Collector* const collector_;
  std::atomic<uint64_t> until_ms_{0};
  // No value expires before this but those that the last sweep has found.
  std::atomic<uint64_t> next_expiry_ms_{0};
  bool is_under_way_ = false;
  size_t step_count_ = 0;      // Of the sweep under way.
  size_t steps_to_wait_ = 0;   // Before the next one.
  size_t steps_to_doubt_ = 0;  // Before the collector's doubt is worth a sweep.
  base::KeyId next_key_id_;
  // What was allowed, and what was spared, when the last sweep began.
  uint64_t swept_until_ms_ = 0;
  base::Hlc swept_after_ = SparedValues::kNone;
  Found finding_;  // Of the sweep under way.
  Found found_;    // Of the last one.
  SparedValues spared_;
  BySegment spared_bytes_;  // Since `swept_after_` has changed.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_EXPIRY_SWEEP_H_
