// CheckIns: tells the hub how an edge is, whenever there is news and else now and then. The answers
// bring orders and renewed certificates.
#ifndef SLIPSTREAM_NODE_EDGE_CHECK_INS_H_
#define SLIPSTREAM_NODE_EDGE_CHECK_INS_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "node/edge/edge_options.h"
#include "node/edge/hub_side.h"
#include "node/edge/restless_roots.h"
#include "node/mirror/callbacks.h"
#include "node/mirror/mirror_state.h"
#include "node/tls/credentials.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Not thread-safe; it lives on the edge's executor.
class CheckIns {
 public:
  struct Parts {
    std::string name;
    std::shared_ptr<Executor> executor;
    std::function<void(v1::EdgeReport&)> describe;  // Adds how the machine is. May be empty.
    std::function<void(const v1::MirrorOrder&)> obey;
    std::function<std::vector<v1::FolderHost>()> list_hosts;  // As HostReports::Own. May be empty.
  };

  // `options` must outlive this object.
  CheckIns(const EdgeOptions* options, Parts parts);

  // Checks in by `connection`, if that is due. Call it twice a second.
  void Look(const std::shared_ptr<HubConnection>& connection,
            const std::vector<MirrorReport>& mirrors);

  // Tells the hub that the edge stops. `done` runs once, on any thread. No Look may follow.
  void Leave(const std::vector<MirrorReport>& mirrors, std::function<void()> done);

  // Why the hub has not read the last report, if the mirrors cannot notice that.
  const absl::Status& refusal() const { return refusal_; }
  // Why the last certificate from the hub was not taken, or is not stored.
  const absl::Status& renewal_error() const { return renewal_error_; }

 private:
  v1::CheckInRequest Describe(const std::vector<MirrorReport>& mirrors);
  absl::Duration IntervalFor(const std::vector<MirrorReport>& mirrors) const;
  bool HasNews(const v1::CheckInRequest& request) const;
  void Take(const absl::StatusOr<v1::CheckInResponse>& response);

  const EdgeOptions& options_;
  const Parts parts_;
  Callbacks callbacks_;
  std::weak_ptr<HubConnection> connection_;  // Of the last one.
  std::unique_ptr<HubSide> call_;
  v1::CheckInRequest told_;
  absl::Duration told_at_;  // By the steady clock.
  absl::Duration due_at_;
  RestlessRoots restless_roots_;
  bool was_busy_ = false;  // At the last look.
  absl::Status refusal_;
  absl::Status renewal_error_;
  std::shared_ptr<const Credentials> credentials_;  // At the last look,
  v1::EdgeReport of_credentials_;                   // and what a report says of them.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_CHECK_INS_H_
