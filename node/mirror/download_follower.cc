#include "node/mirror/download_follower.h"

namespace slipstream::node {

void DownloadFollower::OnAgreed(base::Hlc reached) {
  MirrorProgress& progress = state_.progress;
  // The silence of a hub that names its moments is no agreement.
  const bool is_silent = reached != 0 && reached == progress.confirmed;
  if (!is_silent || state_.dirty.size() != 0 || !progress.agreed_at.has_value()) NoteAgreement();
  progress.confirmed = reached;
}

void DownloadFollower::StepWriter() {
  if (IsPairingDue()) return StorePairing();
  if (state_.dirty.size() != 0) return CopyBatch();
  if (is_idle()) HashRoot(absl::ZeroDuration());
}

}  // namespace slipstream::node
