// Edge: the mirrors of one node, with the real clock and a connection to the hub. It also tells the
// hub how they are. Start reading node/edge here.
#ifndef SLIPSTREAM_NODE_EDGE_EDGE_H_
#define SLIPSTREAM_NODE_EDGE_EDGE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "node/edge/edge_options.h"
#include "node/edge/task_loop.h"
#include "node/mirror/mirror_state.h"
#include "node/peer/link.h"

namespace slipstream::node {

class HubSide;
class Mirror;
struct HubConnection;

// Thread-safe; no method may be called from a task of its loop.
class Edge final : private MirrorHost {
 public:
  struct Parts {
    std::string name;
    std::shared_ptr<TaskLoop> loop;
    std::function<std::unique_ptr<MirrorSide>()> open_side;  // Of this node.
    uint64_t seed = 0;
  };

  // Begins.
  Edge(const EdgeOptions& options, Parts parts);
  ~Edge() override;

  // Ends the mirrors and the comparisons under way, and lets go of `open_side`.
  void Stop();

  const EdgeOptions& options() const { return options_; }
  std::vector<MirrorReport> Reports() const;
  // Whether a download has never been complete on this disk.
  bool awaits_download() const { return awaited_count_ > 0; }

  // The next two fail with NOT_FOUND (NO_MIRROR) for a prefix that no mirror has.

  // Reads both roots of `prefix`. `reply` runs once, within `timeout`, and must be short.
  void Compare(const std::string& prefix, absl::Duration timeout,
               MirrorSide::Reply<MirrorRoots> reply);
  // As Mirror::Resume.
  absl::Status Resume(absl::string_view prefix, ResumeKeeps keeps);

  // Cuts the link to the hub, or mends it. For the demo and for benchmarks.
  void SetLink(Link link);

 private:
  struct Proof;

  absl::Time Now() override;
  std::shared_ptr<Executor> executor() override { return parts_.loop; }
  std::unique_ptr<MirrorSide> OpenEdge() override { return parts_.open_side(); }
  absl::StatusOr<std::unique_ptr<MirrorSide>> OpenHub() override;

  void AwaitDownload(const std::string& prefix);
  void CheckIn();

  std::atomic<size_t> awaited_count_ = 0;

  // The rest is used in turns of the loop.
  const EdgeOptions options_;
  Parts parts_;
  absl::optional<Callbacks> callbacks_;
  std::unique_ptr<MirrorSide> own_side_;
  size_t hub_index_ = 0;
  Link link_ = Link::kUp;
  std::shared_ptr<HubConnection> connection_;
  std::vector<std::unique_ptr<Mirror>> mirrors_;
  std::list<std::unique_ptr<Proof>> proofs_;
  std::unique_ptr<HubSide> check_in_;
  std::string checked_in_;  // What the hub node was last told.
  absl::Duration checked_in_at_;
};

absl::Status NoMirrorError(absl::string_view prefix);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_EDGE_H_
