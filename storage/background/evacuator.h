// Evacuator: copies the current records out of a segment in which damage was found.
//
// The engine reads a record by its entry, so damage costs it only the record that was hit. Whoever
// reads the log from its start, as a snapshot does, also loses the rest of that transaction or
// frame. No peer sends those records again, as the node still serves them. Compaction cannot copy
// them either, because it reads frames. So this job finds them by their entries. Once no entry
// points to the segment, compaction drops it.
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_EVACUATOR_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_EVACUATOR_H_

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "storage/background/found_damage.h"
#include "storage/location.h"

namespace slipstream::storage {

// Not thread-safe; owned by the engine.
class Evacuator {
 public:
  // What the engine does for it.
  class Records {
   public:
    // As Scrubber::Records::VisitFrom.
    virtual absl::StatusOr<absl::optional<base::KeyId>> VisitFrom(
        const base::KeyId& first, absl::FunctionRef<bool(const LocatedEntry&)> visit) = 0;
    // Returns the entry of a key, unless it has none or a collectable one.
    virtual absl::StatusOr<absl::optional<LocatedEntry>> FindEntry(const base::KeyId& key_id) = 0;
    // Copies the record of an entry to the end of the log, if it is still current and can be read.
    // Returns the entry if it still points to the old place.
    virtual absl::StatusOr<absl::optional<LocatedEntry>> MoveAway(const LocatedEntry& located) = 0;
    // Sees to it that nothing more is appended to a segment. Returns the one that is appended to.
    virtual absl::StatusOr<uint64_t> Seal(uint64_t segment_number) = 0;

   protected:
    ~Records() = default;
  };

  // `damage` names the segments, and must outlive this object.
  explicit Evacuator(FoundDamage* damage) : damage_(damage) {}

  // Looks at the next few entries, or moves about `step_bytes` of records. Returns whether there
  // was anything to do. Errors as `records`; the next call goes on from there.
  absl::StatusOr<bool> Step(uint64_t step_bytes, Records& records);

  // Has a segment evacuated, unless it was.
  void Want(uint64_t segment_number) { damage_->NoteSegment(segment_number); }
  // Whether a segment was evacuated, and all its keys in quarantine have been healed since.
  bool IsEmptied(uint64_t segment_number) const;
  // The segment was dropped.
  void Forget(uint64_t segment_number) { staying_.erase(segment_number); }

 private:
  uint64_t PauseCount() const;
  absl::StatusOr<bool> LookAtStaying(Records& records);

  FoundDamage* const damage_;
  std::set<uint64_t> wanted_;                // The segments that the next walk is for,
  std::set<uint64_t> walked_;                // and the present one.
  absl::optional<base::KeyId> next_key_id_;  // Where the walk goes on; none if it is over.
  std::vector<LocatedEntry> found_;          // The entries whose records are yet to be moved.
  // For each segment that was walked, the entries whose records could not be moved.
  std::map<uint64_t, std::vector<LocatedEntry>> staying_;
  uint64_t look_count_ = 0;             // At those.
  uint64_t copies_begin_ = UINT64_MAX;  // The first segment with copies of the last walk.
  int vain_count_ = 0;                  // Walks in a row for segments with such copies.
  uint64_t idle_count_ = 0;             // Steps with nothing to do since the last of them.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_EVACUATOR_H_
