// MirrorRun: a mirror's work with one node of the hub, up to the first error.
//
// It watches the hub, reads the anchor and the roots, and checks that it may begin. Then it hands
// over to a Follower. Otherwise it stops, or carries out the order that ends a stop.
#ifndef SLIPSTREAM_NODE_MIRROR_MIRROR_RUN_H_
#define SLIPSTREAM_NODE_MIRROR_MIRROR_RUN_H_

#include <memory>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/mirror/errand.h"
#include "node/mirror/fence.h"
#include "node/mirror/follower.h"
#include "node/mirror/mirror_state.h"
#include "node/mirror/silence.h"
#include "node/mirror/start_check.h"

namespace slipstream::node {

// Whether a side owns the prefix, or has its copy.
enum class SideRole { kOwner, kCopy };

// Adds the changes that the watch of a side tells to the dirty set.
void NoteNews(MirrorSide::News news, SideRole role, MirrorState& state);

// Not thread-safe; owned by the mirror.
class MirrorRun {
 public:
  // Begins. `state` must outlive the run. `on_end` is told OK if a new run is due without an error.
  MirrorRun(MirrorState* state, std::unique_ptr<MirrorSide> hub, Callbacks::OnEnd on_end);

  // As Follower::Step, if the run follows.
  void Step();

  // As MirrorSide::KeepNode.
  void KeepNode() { hub_->KeepNode(); }

 private:
  void WatchHub();
  void Tick();
  void ReadStart();
  void StartDownload();
  void StartUpload();
  void StartStopped(const absl::Status& why);
  void Stop(const absl::Status& why);
  void Follow();
  void Fetch(const absl::Status& why);
  void EndFetch(const Generation& own, const absl::Status& why);
  void ResumeUpload();
  void EndMerge();
  void GiveUpResume(const absl::Status& why);
  void PairAndEnd();

  MirrorState& state_;
  const MirroredPrefix& mirrored_;
  const std::unique_ptr<EdgeSide> edge_;
  const std::unique_ptr<MirrorSide> hub_;
  Callbacks callbacks_;
  const MirrorSides sides_;
  Fence fence_;
  Silence silence_;
  MirrorStart start_;
  absl::optional<Errand> errand_;
  std::unique_ptr<Follower> follower_;
  bool has_begun_ = false;
  bool has_stopped_ = false;
  absl::Duration time_left_;  // Counted in ticks, as the wall clock may jump.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_MIRROR_RUN_H_
