// OwnShards: the digests of this node's 256 shards as of the last look at its tree, and when each
// was last seen to change. A look reads what the tree keeps, and hashes no entry.
#ifndef SLIPSTREAM_NODE_PAGE_OWN_SHARDS_H_
#define SLIPSTREAM_NODE_PAGE_OWN_SHARDS_H_

#include <array>
#include <bitset>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/key_id.h"
#include "merkle/tree.h"

namespace slipstream::node {

using ShardSet = std::bitset<base::kShardCount>;
using ShardDigests = std::array<base::Digest, base::kShardCount>;

// Thread-compatible. Times are of the steady clock.
struct OwnShards {
  // Takes another look. Waits for whoever settles a shard of `tree`.
  void LookAt(merkle::Tree& tree, absl::Duration now);

  absl::Duration looked_at;
  ShardDigests digests;
  // The look at which the digest was first what it is.
  std::array<absl::Duration, base::kShardCount> changed_at;
  absl::optional<base::Digest> root;  // Of `digests`; none if the tree changed while it was read.
  bool settling = false;              // So much is still to be hashed that digests tell nothing.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PAGE_OWN_SHARDS_H_
