// LocalEdge: an Edge on the service of a running node, with its thread.
#ifndef SLIPSTREAM_NODE_EDGE_LOCAL_EDGE_H_
#define SLIPSTREAM_NODE_EDGE_LOCAL_EDGE_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/synchronization/notification.h"
#include "node/edge/edge.h"
#include "node/edge/host_reports.h"
#include "node/service/service.h"
#include "node/tls/transport_security.h"

namespace slipstream::node {

// Thread-compatible.
class LocalEdge {
 public:
  // The replica and the host of `service` must work until Stop has returned. `gaps` are those that
  // its clients meet, and `hosts` what they have reported. `security` is that of --tls-dir, if any.
  LocalEdge(const EdgeOptions& options, const Service& service, Gaps* gaps,
            const HostReports* hosts, std::string data_directory, uint64_t seed,
            const TransportSecurity* security = nullptr);

  // Returns when no call of a mirror is left in the service. It must be called.
  void Stop();

  Edge& edge() { return edge_; }

 private:
  Edge::Parts MakeParts(Gaps* gaps, const HostReports* hosts, uint64_t seed);
  void Describe(v1::EdgeReport& report) const;

  const Service service_;  // Unlike that of the clients, it writes mirrored keys.
  const std::string data_directory_;
  const TransportSecurity* const security_;
  absl::Notification released_;
  const std::shared_ptr<TaskLoop> loop_ = std::make_shared<TaskLoop>();
  Edge edge_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_LOCAL_EDGE_H_
