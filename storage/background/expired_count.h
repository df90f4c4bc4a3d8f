// ExpiredCount: how many entries have expired, and so are no keys for a reader.
//
// Keys expire without a write, and a write does not look at the cold entry that it replaces. So no
// running count can be right. The mortal entries are gone through instead, when the count may have
// changed.
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_EXPIRED_COUNT_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_EXPIRED_COUNT_H_

#include <atomic>
#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "storage/entry.h"
#include "storage/floor.h"
#include "storage/location.h"
#include "storage/memory/mortal_walk.h"

namespace slipstream::storage {

// NoteWritten and count are thread-safe; Step is for one thread at a time.
class ExpiredCount {
 public:
  // What the count depends on, beside the time.
  struct Store {
    Lsn appended_lsn = 0;
    Floor floor;
    friend bool operator==(const Store&, const Store&) = default;
  };

  // The KeyDir has got `entry`.
  void NoteWritten(const Entry& entry);

  // Looks at the next few entries, if a count is under way or due; returns whether there are more
  // to look at now. After a count it rests in proportion to the entries. Errors as `walk`;
  // the next call goes on from there.
  absl::StatusOr<bool> Step(absl::Time now, const Store& store, MortalWalk walk);

  // As of the last count that has ended. Neither damaged nor collectable ones are among them.
  uint64_t count() const { return count_.load(std::memory_order_relaxed); }

 private:
  void NoteExpiry(uint64_t expires_at_ms);
  bool IsDue(absl::Time now, const Store& store) const;
  void Look(const LocatedEntry& located);

  std::atomic<uint64_t> count_ = 0;
  std::atomic<uint64_t> next_expiry_ms_ = 1;  // Of those that are not counted.
  absl::Time began_at_ = absl::InfinitePast();
  absl::Time rests_until_ = absl::InfinitePast();
  Store store_;                              // When the last count began.
  absl::optional<base::KeyId> next_key_id_;  // While one is under way,
  uint64_t found_count_ = 0;                 // what it has found,
  uint64_t step_count_ = 0;                  // and in how many steps.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_EXPIRED_COUNT_H_
