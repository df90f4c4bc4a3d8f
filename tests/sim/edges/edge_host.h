// EdgeHost: the mirrors of a simulated node in one of its lives, and their way to the hub.
//
// Both sides are the real LocalSide. That of the hub stands behind a link which delays calls, loses
// their requests or answers, delivers requests late, and falls silent.
#ifndef SLIPSTREAM_TESTS_SIM_EDGES_EDGE_HOST_H_
#define SLIPSTREAM_TESTS_SIM_EDGES_EDGE_HOST_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "node/mirror/local_side.h"
#include "node/mirror/mirror.h"
#include "node/read/gaps.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

// The hub as edges reach it. Not thread-safe; owned by the run.
struct HubWay {
  // Returns a new side at `node`, which is up.
  std::unique_ptr<node::LocalSide> OpenSide(NodeHost* node,
                                            node::Behind behind = node::Behind::kRefused) const;

  World* world = nullptr;
  base::Random rng;
  std::vector<NodeHost*> nodes = {};
  NodeHost* stand_in = nullptr;  // If set, reads come to this node, which is of another cluster.
  double fault_rate = 0;
  bool delays_batch = false;  // The next one of an upload seems lost, and comes late.
  absl::Duration delay_max = absl::Milliseconds(5);
  std::set<size_t> cut_off = {};              // Edges.
  std::map<size_t, int> refusal_counts = {};  // By edge: so many of its next connections fail.
  // The hub's ends of the connections, by node. To be cleared before that node's replica goes.
  std::map<size_t, std::vector<std::shared_ptr<node::LocalSide>>> ends = {};

  // Is told when a batch of an upload leaves. What it returns is told if the hub takes the batch.
  std::function<std::function<void()>(size_t edge, const node::MirrorSide::Batch&)> on_upload = {};
  // Is told once, right before a node of the hub serves the next batch.
  std::function<void(NodeHost&)> before_batch = {};
  // Is told when the gaps of an edge have changed.
  std::function<void(size_t edge)> on_gaps = {};
};

// Not thread-safe.
class EdgeHost final : public node::MirrorHost {
 public:
  // `node` must stay up while this object lives.
  EdgeHost(NodeHost* node, HubWay* hub, const std::vector<node::MirrorOptions>& options);

  const std::vector<std::unique_ptr<node::Mirror>>& mirrors() const { return mirrors_; }
  // Returns whether a client would be told that there is no such key.
  bool Denies(absl::string_view key);
  // Returns whether a client would get an answer for it.
  bool MayRead(absl::string_view key);

  absl::Time Now() override { return node_.Now(); }
  std::shared_ptr<node::Executor> executor() override;
  std::unique_ptr<node::EdgeSide> OpenEdge() override {
    return hub_.OpenSide(&node_, node::Behind::kAllowed);
  }
  absl::StatusOr<std::unique_ptr<node::MirrorSide>> OpenHub() override;
  void SetGaps(const node::MirroredPrefix& mirrored, node::PrefixGaps gaps) override;

 private:
  NodeHost& node_;
  HubWay& hub_;
  node::Gaps gaps_;
  std::vector<std::unique_ptr<node::Mirror>> mirrors_;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_EDGES_EDGE_HOST_H_
