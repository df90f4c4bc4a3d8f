// ShardComparison: finds the shards in which a peer differs, with the Reconcile call that repair
// uses (docs/internals/merkle.md), so that every release can answer. It moves no record.
//
// A peer answers one level below what it is asked. Asked about shards, it would have to read their
// entries. So it is asked about the root, as if this node were empty, and answers for each row of
// 16 shards with fingerprints of digests that it keeps. Only of a row with a handful of entries
// does it send a list instead; about such rows it is asked in a second request.
#ifndef SLIPSTREAM_NODE_PAGE_SHARD_COMPARISON_H_
#define SLIPSTREAM_NODE_PAGE_SHARD_COMPARISON_H_

#include <vector>

#include "absl/status/status.h"
#include "base/random.h"
#include "merkle/reconcile_message.h"
#include "node/page/own_shards.h"

namespace slipstream::node {

// Thread-compatible. It has no transport: its owner sends the requests, of which there are 17 at
// most, and brings the answers.
class ShardComparison {
 public:
  ShardComparison(const ShardDigests& own, base::Random& rng);

  bool done() const { return knows_rows_ && open_rows_.empty(); }
  // Not done().
  merkle::ReconcileRequest NextRequest() const;
  // INVALID_ARGUMENT (MESSAGE_INVALID) if `response` is no answer to NextRequest.
  absl::Status HandleResponse(const merkle::ReconcileResponse& response);

  // Complete once done().
  const ShardSet& differing() const { return differing_; }

 private:
  void HandleRows(const merkle::ReconcileResponse& response);

  merkle::Salt salt_;
  std::vector<merkle::ChildFingerprints> open_rows_;  // This node's, of rows not compared yet.
  bool knows_rows_ = false;                           // The first request was answered.
  ShardSet differing_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PAGE_SHARD_COMPARISON_H_
