// Fence: reads and changes the anchor and the pairing for one run of a mirror. Each change is a
// compare-and-set, so a late one of an earlier run, or one of a clone, cannot pass unnoticed.
#ifndef SLIPSTREAM_NODE_MIRROR_FENCE_H_
#define SLIPSTREAM_NODE_MIRROR_FENCE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "node/mirror/comparison.h"
#include "node/mirror/mirror_state.h"
#include "node/mirror/state/anchor.h"

namespace slipstream::node {

// Not thread-safe; owned by the run. It takes one step at a time, and Load is the first.
class Fence {
 public:
  Fence(MirrorState* state, const MirrorSides& sides);

  // Fails with NOT_FOUND (NO_MIRROR) unless the hub has an anchor that allows the mirror.
  void Load(uint64_t cluster_id, Executor::Task then);

  // Both store the mirror's state in its pairing: with the anchor's generation, or with another.
  void Pair(Executor::Task then);
  void PairWith(const Generation& generation, Executor::Task then);
  void SwapAnchor(const Generation& generation, Executor::Task then);
  // Both, with the next generation: the edge's disk must never have a lower one than the hub.
  void Advance(Executor::Task then);
  Generation NextGeneration() const;

  // What each read of the hub begins with: the anchor, and the bound of an upload.
  std::vector<std::string> HubKeys() const;
  // Whether another disk may upload meanwhile. A fetch must bear that, as it would never end beside
  // a busy one. It writes nothing at the hub, and its notes hold for each key alone.
  enum class OtherUploads { kForbidden, kAllowed };
  // Takes those from the front of `read`. Returns an error unless the anchor is still the same, but
  // for the later generations of `others`.
  absl::Status TakeHubKeys(std::vector<MaybeContent>& read, OtherUploads others);
  // Makes the hub refuse `batch` once the anchor has changed again.
  void Guard(MirrorSide::Batch& batch) const;
  // Has the next writes follow this one, whichever node they come to.
  void NoteWritten(const MirrorSide::Written& written) { token_ = written.token; }

  const Anchor& anchor() const { return anchor_; }
  base::Hlc anchor_hlc() const { return anchor_hlc_; }  // Of its version at the hub.
  uint64_t cluster_id() const { return cluster_id_; }
  absl::optional<uint64_t> bytes_max() const { return bytes_max_; }
  const absl::optional<Pairing>& pairing() const { return pairing_; }  // It is durable.

 private:
  absl::StatusOr<Anchor> AnchorOf(const MaybeContent& read) const;
  void LoadPairing(Executor::Task then);
  Pairing PairingWith(const Generation& generation) const;
  void Store(const Pairing& pairing, Executor::Task then);

  MirrorState& state_;
  const MirroredPrefix& mirrored_;
  const MirrorSides sides_;
  const std::string anchor_key_;
  const std::string pairing_key_;
  Anchor anchor_;
  base::Hlc anchor_hlc_ = 0;
  uint64_t cluster_id_ = 0;
  absl::optional<uint64_t> bytes_max_;
  std::string token_;  // Of the last write at the hub.
  absl::optional<Pairing> pairing_;
  std::vector<KeyAndContent> stored_;  // What the pairing's key holds; empty if it is damaged.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_FENCE_H_
