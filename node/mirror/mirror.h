// Mirror: keeps one prefix equal between an edge and its hub. Start reading node/mirror here; the
// rules are in docs/internals/mirrors.md.
//
// It is a client of both sides, and pure: its host gives it time, an executor and the sides. The
// work is done by one MirrorRun after another. The mirror itself keeps watching the edge between
// them, so that it can say what waits while the hub is out of reach, and has the node keep that.
#ifndef SLIPSTREAM_NODE_MIRROR_MIRROR_H_
#define SLIPSTREAM_NODE_MIRROR_MIRROR_H_

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/mirror/mirror_run.h"
#include "node/mirror/mirror_state.h"
#include "node/mirror/pauses.h"

namespace slipstream::node {

// Not thread-safe; it lives on its host's executor.
class Mirror {
 public:
  // Begins. `host` must outlive the mirror.
  Mirror(const MirrorOptions& options, MirrorHost* host, base::Random rng);

  // It counts each write that was answered before the call.
  MirrorReport Report();
  const MirroredPrefix& mirrored() const { return state_.options.mirrored; }

  // Ends a stop, in the background. FAILED_PRECONDITION if the mirror is not stopped;
  // INVALID_ARGUMENT if a download is to keep the edge's keys.
  absl::Status Resume(const ResumeOrder& order);

  // Begins a new run at once, and forgets how long its pauses have grown.
  void StartOver();

 private:
  void Recall(const absl::StatusOr<std::vector<MaybeContent>>& read);
  void LookForPairing();
  void BeginRun();
  void WatchEdge();
  void FindBacklog(const storage::ListRange& range, base::Hlc after);
  void Tick();
  void SetHold();
  void OnRunEnded(const absl::Status& status);

  MirrorState state_;
  const std::unique_ptr<EdgeSide> edge_;
  Callbacks callbacks_;
  std::unique_ptr<MirrorRun> run_;
  absl::optional<Callbacks> pause_;  // Between two runs.
  RunFailure last_failure_ = RunFailure::kCheap;
  absl::Time ticked_at_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_MIRROR_H_
