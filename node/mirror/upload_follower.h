// UploadFollower: sends the edge's writes to the hub in paced batches, stores how far the hub has
// them, and proves when the edge may forget its tombstones.

#ifndef SLIPSTREAM_NODE_MIRROR_UPLOAD_FOLLOWER_H_
#define SLIPSTREAM_NODE_MIRROR_UPLOAD_FOLLOWER_H_

#include <cstdint>

#include "base/version.h"
#include "node/mirror/comparison.h"
#include "node/mirror/edge_side.h"
#include "node/mirror/fence.h"
#include "node/mirror/follower.h"
#include "node/mirror/mirror_state.h"

namespace slipstream::node {

// Not thread-safe; owned by the run.
class UploadFollower final : public Follower {
 public:
  UploadFollower(MirrorState* state, const MirrorSides& sides, Fence* fence)
      : Follower(Way::kUp, state, sides, fence) {}

 private:
  // The steps by which it makes sure that no earlier put can still show at the hub.
  enum class Proof { kUnfenced, kFenced, kAsking, kSearching };

  void OnTick(const EdgeSide::Facts& facts) override;
  void OnAgreed(base::Hlc reached) override;
  void StepWriter() override;
  void CheckOwner() override;

  void Upload();
  void Pace();
  bool IsSteady() const;
  bool IsMarkDue() const;
  void Prove();
  void AskAllVoters();

  bool is_pacing_ = false;     // It waits for its interval.
  bool has_uploaded_ = false;  // Since the pairing was stored at rest.
  Proof proof_ = Proof::kUnfenced;
  bool is_proof_due_ = false;
  uint64_t interval_count_ = 0;  // Those with a batch, since the last one without.
  Backoff proof_retry_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_UPLOAD_FOLLOWER_H_
