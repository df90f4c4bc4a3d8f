// Evacuator: copies the current records out of a segment in which damage was found.
//
// The engine reads a record by its entry, so damage costs it only the record that was hit. Whoever
// reads the log from its start, as a snapshot does, also loses the rest of that transaction or
// frame. No peer sends those records again, as the node still serves them. Compaction cannot copy
// them either, because it reads frames. So this job finds them by their entries.
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_EVACUATOR_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_EVACUATOR_H_

#include <cstdint>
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
  // As Scrubber::Records::VisitFrom.
  using Visitor = absl::FunctionRef<absl::StatusOr<absl::optional<base::KeyId>>(
      const base::KeyId& first, absl::FunctionRef<bool(const LocatedEntry&)> visit)>;

  // Copies the record of an entry to the end of the log, if it is still current and can be read.
  using Move = absl::FunctionRef<absl::Status(const LocatedEntry& located)>;

  // `damage` names the segments, and must outlive this object.
  explicit Evacuator(FoundDamage* damage) : damage_(damage) {}

  // Looks at the next few entries, or moves about `step_bytes` of records. Returns whether there
  // was anything to do. Errors as the two functions; the next call goes on from there.
  absl::StatusOr<bool> Step(uint64_t step_bytes, Visitor visit_from, Move move);

 private:
  FoundDamage* const damage_;
  std::set<uint64_t> segment_numbers_;       // The segments that the present walk is for.
  absl::optional<base::KeyId> next_key_id_;  // Where the walk goes on; none if it is over.
  std::vector<LocatedEntry> found_;          // The entries whose records are yet to be moved.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_EVACUATOR_H_
