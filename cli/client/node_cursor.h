// NodeCursor: the connection to one endpoint, and what is left to try after it.
#ifndef SLIPSTREAM_CLI_CLIENT_NODE_CURSOR_H_
#define SLIPSTREAM_CLI_CLIENT_NODE_CURSOR_H_

#include <memory>
#include <string>
#include <utility>

#include "cli/client/call_error.h"
#include "cli/client/connector.h"
#include "cli/client/consistency.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/admin.grpc.pb.h"
#include "slipstream/v1/kv.grpc.pb.h"

namespace slipstream::cli {

// Not thread-safe. MoveOn and Renew are those of Client.
class NodeCursor {
 public:
  NodeCursor(Nodes nodes, Consistency consistency, std::unique_ptr<Connector> connector,
             absl::Duration timeout)
      : nodes_(std::move(nodes)),
        consistency_(std::move(consistency)),
        connector_(std::move(connector)),
        timeout_(timeout) {}

  // Connects to the first endpoint that can be reached.
  absl::Status StartOver();
  absl::Status MoveOn();
  // Connects anew to the same endpoint. If that fails, the old connection stays.
  absl::Status Reconnect();
  absl::StatusOr<bool> Renew();
  // Returns whether a call was refused for a certificate that has now been replaced.
  bool RenewAfter(const absl::Status& status);
  // Returns whether a call that ended with `status` can be made again, and connects to the node
  // that may do it.
  bool Leave(const absl::Status& status, Effect effect);

  const Nodes& nodes() const { return nodes_; }
  const std::string& endpoint() const { return endpoint_; }
  absl::Duration call_timeout() const { return timeout_; }
  void set_call_timeout(absl::Duration timeout) { timeout_ = timeout; }
  Consistency& consistency() { return consistency_; }
  bool is_limited() const { return connector_->is_limited(); }
  bool has_next() const { return next_ < nodes_.endpoints.size(); }
  v1::KvService::Stub& kv() { return *kv_; }
  v1::AdminService::Stub& admin() { return *admin_; }

 private:
  // Connects to one of the next `count` endpoints that passes CheckConsistency. After the last
  // comes the first.
  absl::Status ConnectAmong(size_t count);
  absl::Status ConnectNext();
  absl::Status CheckConsistency(const Connector::Reached& node) const;
  // A call that is under way keeps its channel.
  void Use(const std::shared_ptr<grpc::Channel>& channel);

  const Nodes nodes_;
  Consistency consistency_;
  const std::unique_ptr<Connector> connector_;
  absl::Duration timeout_;
  size_t next_ = 0;  // Of those that were not tried yet.
  std::string endpoint_;
  uint64_t generation_ = 0;  // The connector's when the connection was made.
  absl::Duration renew_at_ = -absl::InfiniteDuration();  // On the steady clock.
  std::unique_ptr<v1::KvService::Stub> kv_;
  std::unique_ptr<v1::AdminService::Stub> admin_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_NODE_CURSOR_H_
