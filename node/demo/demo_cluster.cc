#include "node/demo/demo_cluster.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "absl/random/random.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "grpcpp/create_channel.h"
#include "grpcpp/security/credentials.h"
#include "grpcpp/support/channel_arguments.h"
#include "node/sockets/channel.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

constexpr absl::string_view kHost = "127.0.0.1";
// A few thousand keys need no more, and a short file is soon made.
constexpr uint32_t kSegmentBytes = 8 << 20;
constexpr absl::Duration kGossipInterval = absl::Milliseconds(100);
// Only a very busy machine needs more than a moment.
constexpr absl::Duration kMeetingTimeout = absl::Seconds(20);
constexpr absl::Duration kMeetingPollPeriod = absl::Milliseconds(5);
constexpr absl::Duration kEdgeCompareTimeout = absl::Seconds(2);
constexpr int kReconnectMs = 100;

absl::Status SystemError(absl::string_view what, int error) {
  return absl::UnavailableError(absl::StrCat(what, ": ", std::strerror(error)));
}

absl::StatusOr<std::string> MakeDirectory() {
  std::error_code error;
  const std::filesystem::path parent = std::filesystem::temp_directory_path(error);
  if (error)
    return absl::UnavailableError(absl::StrCat("no temporary directory: ", error.message()));
  std::string path = (parent / "slipstream-demo.XXXXXX").string();
  if (mkdtemp(path.data()) == nullptr) {
    return SystemError(absl::StrCat("cannot make a directory in ", parent.string()), errno);
  }
  return path;
}

std::unique_ptr<v1::KvService::Stub> Connect(const std::string& address) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, kReconnectMs);
  return v1::KvService::NewStub(
      MakeChannel({.endpoint = address}, grpc::InsecureChannelCredentials(), arguments));
}

}  // namespace

std::vector<MirroredPrefix> DemoPrefixes() {
  return {{MirrorDirection::kDownload, "config/"}, {MirrorDirection::kUpload, "shop/"}};
}

absl::StatusOr<std::unique_ptr<DemoCluster>> DemoCluster::Start() {
  SLIP_ASSIGN_OR_RETURN(std::string directory, MakeDirectory());
  std::unique_ptr<DemoCluster> cluster(new DemoCluster(std::move(directory)));
  SLIP_RETURN_IF_ERROR(cluster->ReservePorts());
  for (size_t node = 0; node < kDemoNodeCount; ++node) {
    SLIP_RETURN_IF_ERROR(cluster->StartNode(node));
  }
  const absl::Duration deadline = SteadyNow() + kMeetingTimeout;
  while (!cluster->HaveMet() && SteadyNow() < deadline) absl::SleepFor(kMeetingPollPeriod);
  return cluster;
}

DemoCluster::DemoCluster(std::string directory)
    : directory_(std::move(directory)),
      fs_(storage::DirectIo::kNever, storage::UseIoUring::kNever) {}

DemoCluster::~DemoCluster() {
  for (Node& node : nodes_) node.server.reset();
  for (const int fd : port_fds_) close(fd);
  std::error_code ignored;  // There is nobody left to tell.
  std::filesystem::remove_all(directory_, ignored);
}

std::string DemoCluster::Name(size_t node) {
  return node == kDemoEdge ? "edge" : absl::StrCat("n", node + 1);
}

absl::Status DemoCluster::ReservePorts() {
  for (Node& node : nodes_) {
    SLIP_ASSIGN_OR_RETURN(node.address, ReservePort());
  }
  SLIP_ASSIGN_OR_RETURN(redis_address_, ReservePort());
  return absl::OkStatus();
}

absl::StatusOr<std::string> DemoCluster::ReservePort() {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return SystemError("cannot open a socket", errno);
  port_fds_.push_back(fd);
  // So that the server can listen there beside it: Linux allows that as long as only one does.
  const int on = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t address_bytes = sizeof(address);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  if (bind(fd, generic, sizeof(address)) != 0 || getsockname(fd, generic, &address_bytes) != 0) {
    return SystemError("cannot get a port", errno);
  }
  return absl::StrCat(kHost, ":", ntohs(address.sin_port));
}

void DemoCluster::StopNode(size_t node) {
  nodes_[node].kv.reset();
  nodes_[node].server.reset();
}

absl::Status DemoCluster::StartNode(size_t node) {
  ServerOptions options;
  SLIP_ASSIGN_OR_RETURN(options.listen, ParseEndpoint(address(node)));
  options.data_directory = absl::StrCat(directory_, "/", Name(node));
  options.replica.name = Name(node);
  options.replica.gossip_interval = kGossipInterval;
  // What is gone in a minute need not survive a power failure.
  options.replica.storage.sync = storage::SyncPolicy::kNone;
  options.replica.storage.segment_bytes = kSegmentBytes;
  for (size_t peer = 0; peer < kDemoNodeCount; ++peer) {
    if (peer != node) options.replica.peers.push_back(address(peer));
  }
  if (node == 0) {
    SLIP_ASSIGN_OR_RETURN(const Endpoint listen, ParseEndpoint(redis_address_));
    // Without a prefix, both kinds of client see the same keys.
    options.redis = redis::PortOptions{
        listen, redis::KeyRules::Parse({.keys = "*=local", .databases = "0="}).value()};
  }
  if (node == kDemoEdge)
    options.edge = {.prefixes = DemoPrefixes(), .hub = std::exchange(options.replica.peers, {})};
  SLIP_ASSIGN_OR_RETURN(nodes_[node].server,
                        Server::Start(&fs_, options, absl::Uniform<uint64_t>(absl::BitGen()),
                                      [](const absl::Status&) {}));
  nodes_[node].kv = Connect(address(node));
  SetLinks();
  return absl::OkStatus();
}

void DemoCluster::Partition(const Parts& parts) {
  parts_ = parts;
  SetLinks();
}

void DemoCluster::SetEdgeLink(Link link) {
  edge_link_ = link;
  SetLinks();
}

absl::StatusOr<MirrorRoots> DemoCluster::CompareEdge(const std::string& prefix) {
  absl::StatusOr<MirrorRoots> roots;
  absl::Notification answered;
  nodes_[kDemoEdge].server->serving().edge->Compare(prefix, kEdgeCompareTimeout,
                                                    [&](const auto& answer) {
                                                      roots = answer;
                                                      answered.Notify();
                                                    });
  answered.WaitForNotification();
  return roots;
}

uint64_t DemoCluster::EdgeWaitingCount() const {
  uint64_t count = 0;
  for (const MirrorReport& report : nodes_[kDemoEdge].server->serving().edge->Reports())
    count += report.waiting_count;
  return count;
}

void DemoCluster::SetLinks() {
  if (is_up(kDemoEdge)) nodes_[kDemoEdge].server->serving().edge->SetLink(edge_link_);
  for (size_t node = 0; node < kDemoNodeCount; ++node) {
    if (!is_up(node)) continue;
    for (size_t other = 0; other < kDemoNodeCount; ++other) {
      if (other == node) continue;
      nodes_[node].server->SetLink(address(other),
                                   parts_[other] == parts_[node] ? Link::kUp : Link::kCut);
    }
  }
}

bool DemoCluster::HaveMet() const {
  for (const Node& node : nodes_) {
    if (node.server == nullptr) continue;
    const ClusterView cluster = node.server->replica().cluster();
    // A partition would leave such a node without an answer for an absent key.
    if (cluster.is_blank) return false;
    for (const MemberState& member : cluster.members) {
      if (!member.reachable) return false;
    }
  }
  return true;
}

NodeSummary DemoCluster::Summary(size_t node) {
  storage::Lsn lsn = 0;
  return nodes_[node].server->replica().Summary(&lsn);
}

bool DemoCluster::Agrees() {
  std::array<absl::optional<base::Digest>, kDemoNodeCount> root_of_part;
  size_t up_count = 0;
  for (size_t node = 0; node < kDemoNodeCount; ++node) {
    if (!is_up(node)) continue;
    absl::optional<base::Digest>& root = root_of_part[parts_[node]];
    const NodeSummary own = Summary(node);
    if (own.settling || (root.has_value() && *root != own.root)) return false;
    root = own.root;
    ++up_count;
  }
  if (!is_up(kDemoEdge) || edge_link_ == Link::kCut || !is_whole() || 2 * up_count < kDemoNodeCount)
    return true;
  for (const MirroredPrefix& each : DemoPrefixes()) {
    const absl::StatusOr<MirrorRoots> roots = CompareEdge(each.prefix);
    if (!roots.ok() || roots->edge != roots->hub) return false;
  }
  return true;
}

uint64_t DemoCluster::RepairedRecordCount() const {
  uint64_t count = 0;
  for (const Node& node : nodes_) {
    if (node.server == nullptr) continue;
    const RepairStats stats = node.server->replica().repair_stats();
    count += stats.received_record_count + stats.sent_record_count;
  }
  return count;
}

}  // namespace slipstream::node
