// Fence: reads and changes the anchor and the pairing for one run of a mirror. Each change is a
// compare-and-set, so a late one of an earlier run, or one of a clone, cannot pass unnoticed.
#ifndef SLIPSTREAM_NODE_MIRROR_FENCE_H_
#define SLIPSTREAM_NODE_MIRROR_FENCE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "node/mirror/anchor.h"
#include "node/mirror/comparison.h"
#include "node/mirror/mirror_state.h"

namespace slipstream::node {

// Not thread-safe; owned by the run. It takes one step at a time, and Load is the first.
class Fence {
 public:
  Fence(MirrorState* state, const MirrorSides& sides);

  // Fails with NOT_FOUND (NO_MIRROR) unless the hub has an anchor that allows the mirror.
  void Load(Executor::Task then);

  void StorePairing(const Pairing& pairing, Executor::Task then);
  void SwapAnchor(const Generation& generation, Executor::Task then);
  // Both, with the next generation: the edge's disk must never have a lower one than the hub.
  void Advance(Executor::Task then);
  Generation NextGeneration() const;

  // Returns an error unless `read` is still the anchor that was loaded.
  absl::Status CheckAnchor(const MaybeContent& read) const;
  // Makes the hub refuse `batch` once the anchor has changed again.
  void Guard(MirrorSide::Batch& batch) const;

  const std::string& anchor_key() const { return anchor_key_; }
  const Anchor& anchor() const { return anchor_; }
  const absl::optional<Pairing>& pairing() const { return pairing_; }

 private:
  absl::StatusOr<Anchor> AnchorOf(const MaybeContent& read) const;
  void LoadPairing(Executor::Task then);

  MirrorState& state_;
  const MirrorSides sides_;
  const std::string anchor_key_;
  const std::string pairing_key_;
  Anchor anchor_;
  std::string token_;  // Of the last swap.
  absl::optional<Pairing> pairing_;
  std::vector<KeyAndContent> stored_;  // What the pairing's key holds; empty if it is damaged.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_FENCE_H_
