// FoundDamage: damage that somebody came across who was not looking for it: a read, compaction, a
// snapshot. Each place is kept once, until the engine's owner asks, to tell the operator. What the
// search for damage finds, it returns itself: scrubber.h.
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_FOUND_DAMAGE_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_FOUND_DAMAGE_H_

#include <cstddef>
#include <set>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "storage/location.h"
#include "storage/recovery_report.h"
#include "storage/scrub_progress.h"

namespace slipstream::storage {

// Thread-safe.
class FoundDamage {
 public:
  // Places that are known; beyond, they are forgotten, and are news again.
  static constexpr size_t kPlacesMax = 4096;
  // Segments with news; beyond, what is found is left to the search for damage.
  static constexpr size_t kFindingsMax = 256;

  // Makes the place of `range` known, as Open has told of it. Its segment is to be evacuated.
  void Know(const DamagedRange& range) ABSL_LOCKS_EXCLUDED(mutex_);

  // Notes that what stands at `place` fails its checks, in the words of `cause`, unless that is
  // known. `key_id`: the key that was quarantined for it; null if nobody looked whose it is.
  void Note(const Location& place, absl::string_view cause, const base::KeyId* key_id)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // Returns what was noted since the last call, a finding for each segment.
  std::vector<ScrubFinding> Take() ABSL_LOCKS_EXCLUDED(mutex_);

  // Notes that a segment has damage, for TakeSegments alone. Note does so by itself.
  void NoteSegment(uint64_t number) ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns the segments in which damage was found since the last call: evacuator.h.
  std::set<uint64_t> TakeSegments() ABSL_LOCKS_EXCLUDED(mutex_);

  // Notes the key of a read that the device has failed, or hands that over. Only the last is kept.
  void NoteUnread(const base::KeyId& key_id) ABSL_LOCKS_EXCLUDED(mutex_);
  absl::optional<base::KeyId> TakeUnread() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  bool Learn(const Location& place) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  absl::Mutex mutex_;
  std::set<Location> known_ ABSL_GUARDED_BY(mutex_);
  std::vector<ScrubFinding> findings_ ABSL_GUARDED_BY(mutex_);
  std::set<uint64_t> segment_numbers_ ABSL_GUARDED_BY(mutex_);
  absl::optional<base::KeyId> unread_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_FOUND_DAMAGE_H_
