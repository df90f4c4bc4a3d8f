// Copier: makes a batch of dirty keys equal. It reads them on both sides, and writes what differs.
//
// Batches start small and grow, so that a slow link gets on too. One that meets a damaged or too
// large value is halved until that key stands alone, and can be skipped.
#ifndef SLIPSTREAM_NODE_MIRROR_COPIER_H_
#define SLIPSTREAM_NODE_MIRROR_COPIER_H_

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/mirror/dirty_set.h"
#include "node/mirror/fence.h"
#include "node/mirror/mirror_state.h"

namespace slipstream::node {

// Hands `then` the hub's time. Of an upload it fails with UNAVAILABLE (CLOCK_WRONG) if the clocks
// are too far apart: what seems to have expired at the edge would be deleted at the hub.
void ReadHubClock(MirrorState* state, const MirrorSides& sides,
                  std::function<void(absl::Time)> then);

// Not thread-safe; owned by the run.
class Copier {
 public:
  enum class Way {
    kDown,
    kUp,
    // Down, for the resume of an upload. It deletes nothing, and keeps what it replaces.
    kBack,
  };

  // All must outlive the copier.
  Copier(Way way, MirrorState* state, const MirrorSides& sides, Fence* fence, DirtySet* dirty);
  // A batch under way becomes dirty again.
  ~Copier() { dirty_.EndBatch(0); }

  bool has_full_batch() const { return dirty_.size() >= keys_max_; }
  // There must be a dirty key, and no other batch under way.
  void CopyBatch(Executor::Task then);

  // Names a key that was skipped; OK if there is none.
  absl::Status problem() const;
  void RetrySkipped();

 private:
  using Contents = std::vector<MaybeContent>;

  std::vector<std::string> Keys() const;
  void TakeFromHub(absl::StatusOr<Contents> read);
  void ReadLargeValue();
  void ReadEdge(Contents at_hub);
  void TakeFromEdge(absl::StatusOr<Contents> read);
  // Returns whether the batch goes on after `error` of `side`, with its one key as damaged there.
  bool OutlastsReadError(const absl::Status& error, const MirrorSide& side);
  void Plan(absl::Time copy_now);
  void PlanKey(size_t index, absl::Time copy_now);
  void Write();
  void NoteWritten(const MirrorSide::Written& written);
  // `error` is of some key of the batch.
  void Isolate(const absl::Status& error);
  void Skip(const std::string& key, const absl::Status& why);
  void EndBatch(size_t done_count);
  MirrorSide& copy() const { return way_ == Way::kUp ? sides_.hub : sides_.edge; }

  const Way way_;
  MirrorState& state_;
  const MirrorSides sides_;
  Fence& fence_;
  DirtySet& dirty_;
  size_t keys_max_;
  std::map<std::string, absl::Status> skipped_;
  bool has_skipped_more_ = false;

  // The batch under way.
  struct Work {
    Executor::Task then;
    size_t count = 0;  // How many of its keys are still part of it.
    Contents at_hub = {};
    Contents at_edge = {};
    bool is_copy_damaged = false;
    MirrorSide::Batch planned = {};
    size_t bytes = 0;
    size_t delete_count = 0;
    size_t undone_count = 0;
  };
  absl::optional<Work> work_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_COPIER_H_
