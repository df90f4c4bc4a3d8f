#include "node/page/own_shards.h"

#include <cstdint>

#include "merkle/tree_shard.h"

namespace slipstream::node {
namespace {

// With more still to hash, the kept digests say too little.
constexpr uint64_t kDirtyBucketsMax = 16'384;

}  // namespace

void OwnShards::LookAt(merkle::Tree& tree, absl::Duration now) {
  const auto kept = [&tree](const base::KeyPrefix& prefix) {
    return tree.KeptDigestOf(prefix, /*bucket_count_max=*/0)->digest;
  };
  looked_at = now;
  settling = tree.progress().dirty_bucket_count > kDirtyBucketsMax;
  const base::Digest root_before = kept({});
  if (root == root_before) return;
  for (int shard = 0; shard < base::kShardCount; ++shard) {
    const base::Digest digest = kept(base::ExtendPrefix({}, shard, merkle::TreeShard::kPrefixBits));
    if (digest != digests[shard]) changed_at[shard] = now;
    digests[shard] = digest;
  }
  root = kept({}) == root_before ? absl::make_optional(root_before) : absl::nullopt;
}

}  // namespace slipstream::node
