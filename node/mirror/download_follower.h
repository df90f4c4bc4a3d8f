// DownloadFollower: keeps the edge's copy equal to the hub, as soon as that changes.

#ifndef SLIPSTREAM_NODE_MIRROR_DOWNLOAD_FOLLOWER_H_
#define SLIPSTREAM_NODE_MIRROR_DOWNLOAD_FOLLOWER_H_

#include "absl/time/time.h"
#include "base/version.h"
#include "node/mirror/comparison.h"
#include "node/mirror/fence.h"
#include "node/mirror/follower.h"
#include "node/mirror/mirror_state.h"

namespace slipstream::node {

// Not thread-safe; owned by the run.
class DownloadFollower final : public Follower {
 public:
  DownloadFollower(MirrorState* state, const MirrorSides& sides, Fence* fence)
      : Follower(Way::kDown, state, sides, fence) {}

 private:
  void OnAgreed(base::Hlc reached) override {
    MirrorProgress& progress = state_.progress;
    // The silence of a hub that names its moments is no agreement.
    const bool is_silent = reached != 0 && reached == progress.confirmed;
    if (!is_silent || state_.dirty.size() != 0 || !progress.agreed_at.has_value()) NoteAgreement();
    progress.confirmed = reached;
  }

  void StepWriter() override {
    if (IsPairingDue()) return StorePairing();
    if (state_.dirty.size() != 0) return CopyBatch();
    if (is_idle()) HashRoot(absl::ZeroDuration());
  }

  void CheckOwner() override { AskWhetherItKeepsUp(sides_.hub); }
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_DOWNLOAD_FOLLOWER_H_
