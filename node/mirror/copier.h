// Copier: makes a batch of dirty keys equal. It reads them on both sides, and writes what
// key_plan.h says.
//
// Batches start small and grow, so that a slow link gets on too. One that meets a damaged or too
// large value is halved until that key stands alone, and can be skipped.
#ifndef SLIPSTREAM_NODE_MIRROR_COPIER_H_
#define SLIPSTREAM_NODE_MIRROR_COPIER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/mirror/dirty_set.h"
#include "node/mirror/fence.h"
#include "node/mirror/key_plan.h"
#include "node/mirror/mirror_state.h"
#include "node/mirror/notes.h"
#include "node/mirror/skipped_keys.h"

namespace slipstream::node {

// Hands `then` the hub's time and cluster. Of an upload it fails with UNAVAILABLE (CLOCK_WRONG) if
// the clocks are too far apart: the edge's times of expiry would mean something else at the hub.
void ReadHubClock(MirrorState* state, const MirrorSides& sides,
                  std::function<void(const RangeDigests&)> then);

// Not thread-safe; owned by the follower or an errand.
class Copier {
 public:
  // All must outlive the copier.
  Copier(Way way, MirrorState* state, const MirrorSides& sides, Fence* fence, DirtySet* dirty);
  // A batch under way becomes dirty again.
  ~Copier();

  bool has_full_batch() const { return dirty_.size() >= keys_max_; }
  // There must be a dirty key, and no other batch under way.
  void CopyBatch(Executor::Task then);

  const SkippedKeys& skipped() const { return skipped_; }
  void RetrySkipped();
  // The keys that it has only counted.
  const MergeQuestions& questions() const { return questions_; }

 private:
  using Contents = std::vector<MaybeContent>;

  // What a batch adds to the report once it is done.
  struct Tally {
    std::vector<std::string> conflicts = {};
    size_t doomed = 0;
    size_t set_aside = 0;  // At the hub.
    size_t undone = 0;
    size_t expired = 0;
    size_t fetched = 0;
    size_t pruned = 0;
  };

  // The batch under way.
  struct Work {
    Executor::Task then;
    size_t count = 0;  // How many of its keys are still part of it.
    std::vector<KeySides> keys = {};
    std::vector<KeyRecord> former = {};  // For Deed::kDrop, one for each of `keys`.
    // Written before `at_edge`, as a batch may have no room for two values.
    MirrorSide::Batch copies = {};
    MirrorSide::Batch at_edge = {};
    MirrorSide::Batch at_hub = {};
    bool is_sent = false;      // The hub may have `at_hub`.
    bool has_room = false;     // A key that waited for room is among its puts.
    bool raises_mark = false;  // It has a write above the copied mark that the hub does not need.
    size_t bytes = 0;          // Of its keys and values.
    int64_t hub_growth = 0;    // In bytes, about.
    Tally tally = {};
  };

  std::vector<std::string> Keys() const;
  void TakeFromHub(absl::StatusOr<Contents> read);
  void ReadLargeValue();
  void ReadEdge(Contents at_hub);
  void TakeFromEdge(absl::StatusOr<std::vector<KeyRecord>> read);
  void ReadNotesThen(Executor::Task then);
  void ReadFormerThen(const std::vector<Note>& notes, Executor::Task then);
  void MeasureHubThen(Executor::Task then);
  void Plan(absl::Time now);
  void Prepare(Deed deed, size_t index, absl::Time now);
  void PrepareMerge(Deed deed, size_t index, absl::Time now);
  void PrepareFetch(size_t index);
  // Returns false if the hub has no room.
  bool PrepareAtHub(size_t index, MaybeContent wanted);
  void PrepareNote(size_t index, Note note);
  void SetAsideAtHub(size_t index, KeyContent content, absl::Time now);
  void PrepareCopy(size_t index, KeyContent content, absl::Time now);
  void WriteEdge(Executor::Task then);
  void WriteHub(Executor::Task then);
  // `error` is of some key of the batch.
  void Isolate(const absl::Status& error);
  void Skip(size_t index, const absl::Status& why, SkippedKeys::Until until);
  void Conclude();
  void EndBatch(size_t done_count);

  const Way way_;
  MirrorState& state_;
  const MirrorSides sides_;
  Fence& fence_;
  const Notes notes_;
  DirtySet& dirty_;
  size_t keys_max_;
  SkippedKeys skipped_;
  MergeQuestions questions_;
  absl::optional<int64_t> hub_bytes_;  // Of an upload with a bound: what it takes there, about.
  bool has_found_room_ = false;        // Since the last call of RetrySkipped.
  absl::optional<Work> work_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_COPIER_H_
