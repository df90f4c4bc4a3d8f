// MirrorRun: a mirror's work with one node of the hub, up to the first error.
//
// It watches the hub, reads the anchor and the roots, and checks that it may begin. Then a
// comparison and the watches fill the dirty set, while the copier empties it.
#ifndef SLIPSTREAM_NODE_MIRROR_MIRROR_RUN_H_
#define SLIPSTREAM_NODE_MIRROR_MIRROR_RUN_H_

#include <cstdint>
#include <memory>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/mirror/comparison.h"
#include "node/mirror/copier.h"
#include "node/mirror/fence.h"
#include "node/mirror/mirror_state.h"

namespace slipstream::node {

// Whether a side owns the prefix, or has its copy.
enum class SideRole { kOwner, kCopy };

// Adds what the watch of a side tells to the dirty set.
void NoteNews(MirrorSide::News news, SideRole role, MirrorState& state);

// Not thread-safe; owned by the mirror.
class MirrorRun {
 public:
  // Begins. `state` must outlive the run. `on_end` is told OK if a new run is due without an error.
  MirrorRun(MirrorState* state, std::unique_ptr<MirrorSide> hub, Callbacks::OnEnd on_end);

  // Begins whatever is due and not under way. Call it when the dirty set has grown.
  void Step();

  // As MirrorSide::KeepNode.
  void KeepNode() { hub_->KeepNode(); }

 private:
  void WatchHub();
  void Tick();
  void DoChores();
  void ReadRootsThen(void (MirrorRun::*then)(const MirrorRoots&));
  void Begin(const MirrorRoots& roots);
  void ResumeUpload();
  void EndResume(const MirrorRoots& roots);
  void GiveUpResume(const absl::Status& why);
  void Compare(const MirrorRoots& roots);
  void StepComparison();
  void StepCopier();
  void NoteProgress();
  bool IsPairingOld() const;
  void Pair(Executor::Task then);

  // What the comparison fills and the copier empties.
  DirtySet& dirty() { return to_fetch_.has_value() ? *to_fetch_ : state_.dirty; }

  MirrorState& state_;
  const MirroredPrefix& mirrored_;
  const std::unique_ptr<MirrorSide> edge_;
  const std::unique_ptr<MirrorSide> hub_;
  Callbacks callbacks_;
  const MirrorSides sides_;
  Fence fence_;
  uint64_t cluster_id_ = 0;
  uint64_t damage_stamp_ = edge_->damage_stamp();

  absl::optional<DirtySet> to_fetch_;  // While an upload is resumed.
  absl::optional<Copier> copier_;      // Once the run may write.
  absl::optional<Comparison> comparison_;
  // The run has caught up when no dirty key has a lower number.
  uint64_t compared_number_ = 0;
  bool has_begun_ = false;
  bool has_compared_ = false;
  bool is_comparing_ = false;  // A step is under way.
  bool is_writing_ = false;    // A batch or a pairing is.
  bool is_pacing_ = false;     // An upload waits for its interval.
  bool has_uploaded_ = false;  // Since the pairing was stored at rest.

  // Counted in ticks, as the wall clock may jump.
  absl::Duration time_left_;
  absl::Duration silence_;
  uint64_t tick_count_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_MIRROR_RUN_H_
