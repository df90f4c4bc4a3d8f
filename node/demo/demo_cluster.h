// DemoCluster: three nodes in one process, for `slipstreamd demo`. Each is the server that ships,
// with a directory, a port and peers of its own; what is missing is only the processes around them.
// Everything is gone with the object.
#ifndef SLIPSTREAM_NODE_DEMO_DEMO_CLUSTER_H_
#define SLIPSTREAM_NODE_DEMO_DEMO_CLUSTER_H_

#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "node/edge/edge.h"
#include "node/replica/replica.h"
#include "node/server.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "storage/io/posix_file_system.h"

namespace slipstream::node {

inline constexpr size_t kDemoNodeCount = 3;
// The index of the edge, which is no member. It is down until StartNode.
inline constexpr size_t kDemoEdge = kDemoNodeCount;

// Returns what that edge mirrors.
std::vector<MirroredPrefix> DemoPrefixes();

// Not thread-safe.
class DemoCluster {
 public:
  // The part of the cluster that each node is in; nodes of different parts do not reach each other.
  using Parts = std::array<size_t, kDemoNodeCount>;

  // Starts the nodes in a new temporary directory, on loopback ports that the system chooses, and
  // waits a moment until they have met.
  static absl::StatusOr<std::unique_ptr<DemoCluster>> Start();
  // Stops the nodes and removes the directory.
  ~DemoCluster();
  DemoCluster(const DemoCluster&) = delete;
  DemoCluster& operator=(const DemoCluster&) = delete;

  // "n1", "n2", "n3", "edge".
  static std::string Name(size_t node);
  const std::string& address(size_t node) const { return nodes_[node].address; }
  // Where the first node answers Redis clients.
  const std::string& redis_address() const { return redis_address_; }
  bool is_up(size_t node) const { return nodes_[node].server != nullptr; }

  // Stops a node that is up. Its data stays.
  void StopNode(size_t node);
  // Starts a stopped node again, on its old port.
  absl::Status StartNode(size_t node);

  // Cuts the links between different parts, and mends all others.
  void Partition(const Parts& parts);
  const Parts& parts() const { return parts_; }
  bool is_whole() const { return parts_ == Parts{}; }
  void SetEdgeLink(Link link);
  Link edge_link() const { return edge_link_; }

  // Returns both roots of a prefix of the edge, which must be up. Errors as Edge::Compare.
  absl::StatusOr<MirrorRoots> CompareEdge(const std::string& prefix);
  // How many keys wait there to be copied.
  uint64_t EdgeWaitingCount() const;

  // For nodes that are up: the client's way in, and what the node says of itself.
  v1::KvService::Stub& kv(size_t node) { return *nodes_[node].kv; }
  NodeSummary Summary(size_t node);
  // Whether the nodes that are up and reach each other have equal roots. The edge counts while the
  // cluster is whole, and it reaches that.
  bool Agrees();
  // Records that repair has moved since the nodes were started.
  uint64_t RepairedRecordCount() const;

 private:
  struct Node {
    std::string address;
    std::unique_ptr<Server> server;  // Null while it is stopped.
    std::unique_ptr<v1::KvService::Stub> kv;
  };

  explicit DemoCluster(std::string directory);
  absl::Status ReservePorts();
  absl::StatusOr<std::string> ReservePort();
  void SetLinks();
  bool HaveMet() const;

  const std::string directory_;
  storage::PosixFileSystem fs_;
  std::array<Node, kDemoNodeCount + 1> nodes_;
  std::vector<int> port_fds_;  // They keep the ports while a node is not listening.
  std::string redis_address_;
  Link edge_link_ = Link::kUp;
  Parts parts_ = {};
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DEMO_DEMO_CLUSTER_H_
