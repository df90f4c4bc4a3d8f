// Edge: the mirrors of one node, with the real clock and a connection to the hub. It also tells the
// hub how they are. Start reading node/edge here.
#ifndef SLIPSTREAM_NODE_EDGE_EDGE_H_
#define SLIPSTREAM_NODE_EDGE_EDGE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/edge/edge_options.h"
#include "node/edge/task_loop.h"
#include "node/mirror/mirror_state.h"
#include "node/peer/link.h"
#include "node/read/gaps.h"
#include "node/threads/steady_condition.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

class CheckIns;
class HubDialer;
class Mirror;

// Thread-safe; no method may be called from a task of its loop.
class Edge final : private MirrorHost {
 public:
  struct Parts {
    std::string name;
    std::shared_ptr<TaskLoop> loop;
    std::function<std::unique_ptr<EdgeSide>()> open_side;  // Of this node.
    uint64_t seed = 0;
    Gaps* gaps = nullptr;  // Of the node's clients. May be null, and must outlive the edge.
    std::function<void(v1::EdgeReport&)> describe = {};            // As in CheckIns::Parts.
    std::function<std::vector<v1::FolderHost>()> list_hosts = {};  // Likewise.
  };

  // Begins.
  Edge(const EdgeOptions& options, Parts parts);
  ~Edge() override;

  // Waits until it is known which prefixes have gaps, and until the uploads are fetched; but no
  // longer than `timeout`.
  void AwaitGaps(absl::Duration timeout) ABSL_LOCKS_EXCLUDED(mutex_);
  // Tells the hub that the edge stops, and waits up to `timeout` for that. Only Stop may follow.
  void Leave(absl::Duration timeout);
  // Ends the mirrors and the comparisons under way, and lets go of `open_side`.
  void Stop();

  const EdgeOptions& options() const { return options_; }
  // CheckIns::refusal counts as the problem of each mirror that is not stopped.
  std::vector<MirrorReport> Reports() const;
  // As CheckIns::renewal_error.
  absl::Status RenewalError() const;
  // Whether a download has never been complete on this disk.
  bool awaits_download() const { return awaited_count_ > 0; }

  // The next two fail with NOT_FOUND (NO_MIRROR) for a prefix that no mirror has.

  // Reads both roots of `prefix`. `reply` runs once, within `timeout`, and must be short.
  void Compare(const std::string& prefix, absl::Duration timeout,
               MirrorSide::Reply<MirrorRoots> reply);
  // As Mirror::Resume.
  absl::Status Resume(absl::string_view prefix, const ResumeOrder& order);

  // Cuts the link to the hub, or mends it. For the demo and for benchmarks.
  void SetLink(Link link);

 private:
  struct Proof;

  absl::Time Now() override;
  std::shared_ptr<Executor> executor() override { return parts_.loop; }
  std::unique_ptr<EdgeSide> OpenEdge() override { return parts_.open_side(); }
  absl::StatusOr<std::unique_ptr<MirrorSide>> OpenHub() override;
  void SetGaps(const MirroredPrefix& mirrored, PrefixGaps gaps) override
      ABSL_LOCKS_EXCLUDED(mutex_);

  std::vector<MirrorReport> GatherReports() const;
  void AwaitDownload(const MirroredPrefix& mirrored);
  void FollowPairing(const MirroredPrefix& mirrored);
  void CheckIn();
  void Obey(const v1::MirrorOrder& order);

  std::atomic<size_t> awaited_count_ = 0;
  absl::Mutex mutex_;
  std::set<std::string> undecided_
      ABSL_GUARDED_BY(mutex_);  // The prefixes that AwaitGaps waits for.
  SteadyCondition decided_;

  // The rest is used in turns of the loop.
  const EdgeOptions options_;
  Parts parts_;
  absl::optional<Callbacks> callbacks_;
  std::unique_ptr<EdgeSide> own_side_;
  Link link_ = Link::kUp;
  bool has_left_ = false;
  std::unique_ptr<HubDialer> dialer_;
  std::vector<std::unique_ptr<Mirror>> mirrors_;
  std::list<std::unique_ptr<Proof>> proofs_;
  std::unique_ptr<CheckIns> check_ins_;
  std::map<std::string, std::string> obeyed_;  // The last order for each prefix.
};

absl::Status NoMirrorError(absl::string_view prefix);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_EDGE_H_
