// LostValues: finds the entries whose value was dropped although it has not expired, as a clock
// that was ahead leaves them. They count as damaged, so that other copies heal them. The rule:
// docs/internals/collection.md, "Wrong clocks".
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_LOST_VALUES_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_LOST_VALUES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "storage/background/collector.h"
#include "storage/engine_stats.h"
#include "storage/location.h"
#include "storage/memory/mortal_walk.h"

namespace slipstream::storage {

// NoteDropped is thread-safe; the rest is for one thread at a time.
class LostValues {
 public:
  // Takes an entry into quarantine or, if it is in there, out of it.
  using Toggle = absl::FunctionRef<absl::Status(const LocatedEntry& located)>;

  // `collector` must outlive this object.
  explicit LostValues(const Collector* collector) : collector_(*collector) {}

  // Notes that an entry without its value has entered the KeyDir.
  void NoteDropped(uint64_t expires_at_ms);

  // Looks at the next few entries, unless those in quarantine are known to be the ones that expire
  // after `now_ms`. Returns whether there is more to do now. Errors as the two functions; the next
  // call goes on from there.
  absl::StatusOr<bool> Step(uint64_t now_ms, MortalWalk walk, Toggle toggle);

  // As of the last whole walk.
  const LostValueStats& stats() const { return stats_; }

 private:
  bool IsDue(uint64_t now_ms);
  void Look(const LocatedEntry& located);

  const Collector& collector_;
  // No entry that lacks its value, and is not in quarantine, expires later.
  std::atomic<uint64_t> last_expiry_ms_ = UINT64_MAX;
  uint64_t first_lost_ms_ = UINT64_MAX;  // None of those in quarantine expires sooner.
  size_t steps_to_wait_ = 0;             // Before some leave it, only because they have expired.
  LostValueStats stats_;

  // Of the walk under way.
  absl::optional<base::KeyId> next_key_id_;
  uint64_t now_ms_ = 0;
  size_t step_count_ = 0;
  LostValueStats found_;
  std::vector<LocatedEntry> to_toggle_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_LOST_VALUES_H_
