// Collector: keeps the floor, and takes the entries that it makes collectable out of the KeyDir and
// the Sorted Log. How their records leave the log, and why in this order:
// docs/internals/collection.md.
//
// It has no walk of its own. The ExpirySweep shows it the entries, and it asks for the checkpoints
// and merges that it needs once they are worth their cost.
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_COLLECTOR_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_COLLECTOR_H_

#include <atomic>
#include <cstdint>
#include <vector>

#include "absl/types/optional.h"
#include "base/version.h"
#include "storage/background/slack.h"
#include "storage/change_observer.h"
#include "storage/entry.h"
#include "storage/floor.h"
#include "storage/key_state.h"
#include "storage/location.h"
#include "storage/memory/hot_memory.h"
#include "storage/memory/keydir.h"
#include "storage/memory/value_cache.h"

namespace slipstream::storage {

// Not thread-safe but for the methods that say so; it belongs to whoever does the background work.
class Collector {
 public:
  // All must outlive it.
  struct Parts {
    KeyDir* keydir = nullptr;
    HotMemory* hot = nullptr;
    ValueCache* value_cache = nullptr;
    ChangeObserver* observer = nullptr;  // May be null.
  };
  explicit Collector(const Parts& parts) : parts_(parts) {}

  // The next four are thread-safe.
  Floor floor() const;
  bool Collects(const Entry& entry) const {
    return IsMortal(entry) && IsCollectable(entry, floor());
  }
  // Returns `located` as a reader sees it.
  absl::optional<LocatedEntry> Visible(absl::optional<LocatedEntry> located) const {
    if (located.has_value() && Collects(located->entry)) located.reset();
    return located;
  }
  // `entry` has entered the KeyDir. Its shard is locked.
  void NoteWritten(const Entry& entry);

  // `floor` is durable, and nowhere below the last.
  void Raise(const Floor& floor);
  // The observer has heard of all that this one makes collectable.
  const Floor& swept_floor() const { return swept_floor_; }
  // As EngineStats::may_have_mortals.
  bool may_have_mortals() const { return has_mortals_ || had_mortals_; }
  // Whether the sweep under way knows of a mortal entry that stays.
  bool has_example() const { return has_mortals_; }
  // Whether a sweep may find that there are none, or something to collect under the same floor.
  bool is_in_doubt() const { return is_in_doubt_; }

  // Whether a whole sweep has seen that no entry in memory points into a full segment, and `bound`
  // had lapsed by then. So no entry that counts points there, if that is the bound of its records.
  bool HasCleared(uint64_t segment_number, KeyState bound) const {
    return segment_number < cleared_.end_segment && HasLapsed(bound, cleared_.floor);
  }
  // Segments before this one take no more records.
  void set_open_segment(uint64_t number) { open_segment_ = number; }

  // A sweep: Look gets each entry under the lock of its shard, and TakeSeen follows without one.
  // One for a higher floor is wanted until it has ended.
  bool WantsSweep();
  void BeginSweep();
  void Look(const LocatedEntry& located);
  void TakeSeen();
  void EndSweep();

  // An entry of the runs is not brought into memory, as it is collectable. Its shard is locked.
  void PassOver(const LocatedEntry& located);

  // Both wants go by the last whole sweep, and outlast the start of the next: while the floor keeps
  // rising, one sweep follows the other.

  // From now on both are wanted for any gain, or no longer.
  void set_is_disk_full(bool is_full) { is_disk_full_ = is_full; }

  // Whether many of the `hot_count` entries in memory wait for a checkpoint before they can leave.
  bool WantsCheckpoint(uint64_t hot_count) const;
  void OnCheckpoint();

  // Whether it pays to merge all runs, which are `run_bytes` long. What it would free may take up
  // half of the `slack`.
  bool WantsMerge(uint64_t run_bytes, const Slack& slack) const;
  // A merge of all runs: whether it leaves out the key of which `newest` is the newest entry.
  void BeginMerge() { merging_bytes_ = unmerged_bytes_; }
  bool LeavesRuns(const LocatedEntry& newest);
  void OnMerged();

 private:
  void Announce(const LocatedEntry& located);

  const Parts parts_;
  std::atomic<base::Hlc> hlc_ = 0;
  std::atomic<uint64_t> horizon_ms_ = 0;
  // These two never fall. They stay when `horizon_ms_` has passed them.
  std::atomic<base::Hlc> earlier_hlc_ = 0;
  std::atomic<uint64_t> earlier_horizon_ms_ = 0;
  // Whether some entry may be a tombstone, or expire, that no sweep has found collectable.
  std::atomic<bool> has_mortals_ = true;
  bool had_mortals_ = false;  // When the sweep under way began.
  // The first bytes of the key_id of one such entry. While that stays, no sweep need look for one.
  std::atomic<uint64_t> example_ = 0;
  std::atomic<bool> is_in_doubt_ = true;

  bool is_disk_full_ = false;
  absl::optional<Floor> sweeping_floor_;  // Of the sweep under way.
  Floor swept_floor_;
  std::vector<LocatedEntry> seen_;
  // Memory has no entry that is collectable under `floor` and points before `end_segment`.
  struct Cleared {
    Floor floor;
    uint64_t end_segment = 0;
  };
  Cleared cleared_;
  uint64_t open_segment_ = 0;
  uint64_t clearing_end_segment_ = 0;  // Of the sweep under way.
  uint64_t dirty_count_ = 0;  // Collectable entries that the last sweep had to leave in memory.
  uint64_t checkpoint_count_ = 0;  // Since it began.
  uint64_t waiting_count_ = 0;     // The same of the last whole one, until the next checkpoint.
  // What a merge of all runs would free, in them and in the log, about; as of the last one's start.
  uint64_t unmerged_bytes_ = 0;
  uint64_t merging_bytes_ = 0;
  uint64_t swept_bytes_ = 0;  // Of unmerged_bytes_, what was there before the sweep under way.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_COLLECTOR_H_
