// Notes: which of the hub's values a stopped upload has held. They are the common base of its
// merge. Format and rules: docs/internals/mirrors.md.

#ifndef SLIPSTREAM_NODE_MIRROR_NOTES_H_
#define SLIPSTREAM_NODE_MIRROR_NOTES_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/digest.h"
#include "node/mirror/comparison.h"
#include "node/mirror/edge_side.h"
#include "node/mirror/fence.h"
#include "node/mirror/mirror_state.h"
#include "node/mirror/side.h"

namespace slipstream::node {

struct Note {
  enum class Origin {
    kHeld,     // The edge had the value already.
    kFilled,   // Its stop has fetched it into a prefix without keys.
    kFetched,  // Likewise, beside keys of its own.
  };

  Origin origin = Origin::kHeld;
  std::string fingerprint = {};  // Empty if there is no note.
  int64_t copied_at_ms = 0;      // Names the copy of the value that a fetch has replaced; 0: none.
};

// Names and reads the notes of one run. Thread-compatible.
class Notes {
 public:
  // A note counts only with the anchor and the cluster of `fence`, which is loaded. Both arguments
  // must outlive this object.
  Notes(const MirrorState* state, const Fence* fence) : state_(*state), fence_(*fence) {}

  std::string KeyOf(absl::string_view key) const;
  // Of a history they leave the expiry out.
  std::string FingerprintOf(const base::ValueDigest& digest, uint64_t expires_at_ms) const;
  std::string FingerprintOf(const KeyContent& content) const;
  KeyAndContent WriteOf(absl::string_view key, const Note& note) const;

  // Hands `then` the notes of as many of `keys`, from the front, as it could read: one at least. A
  // damaged note counts as none.
  void Read(absl::Span<const std::string> keys, const MirrorSides& sides,
            std::function<void(std::vector<Note>)> then) const;
  // Deletes all notes of the mirror.
  void Clear(const MirrorSides& sides, Executor::Task then) const;

 private:
  const MirrorState& state_;
  const Fence& fence_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_NOTES_H_
