#include "node/sockets/channel.h"

#include <fstream>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "grpcpp/create_channel.h"
#include "node/sockets/endpoint.h"
#include "node/sockets/hosts_file.h"

namespace slipstream::node {
namespace {

constexpr int kLookUpTimeoutMs = 5000;

bool IsIpv6(const std::string& address) { return absl::StrContains(address, ':'); }

// gRPC reads that file too, but still waits for DNS unless it has addresses of both families. Its
// other resolver, the C library's, would make all channels wait behind one unanswered question.
std::string AddressesInHostsFile(const Endpoint& endpoint) {
  std::ifstream file("/etc/hosts");
  std::vector<std::string> addresses = FindInHostsFile(file, endpoint.host);
  if (addresses.empty()) return "";
  // A target has one family, and IPv6 can name the addresses of IPv4.
  const bool has_ipv6 = absl::c_any_of(addresses, IsIpv6);
  for (std::string& address : addresses) {
    if (has_ipv6 && !IsIpv6(address)) address.insert(0, "::ffff:");
    address = ToString(Endpoint{.host = address, .port = endpoint.port});
  }
  return absl::StrCat(has_ipv6 ? "ipv6:" : "ipv4:", absl::StrJoin(addresses, ","));
}

}  // namespace

std::shared_ptr<grpc::Channel> MakeChannel(
    const ChannelRoute& route, const std::shared_ptr<grpc::ChannelCredentials>& credentials,
    grpc::ChannelArguments arguments) {
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, route.has_proxy ? 1 : 0);
  arguments.SetInt(GRPC_ARG_DNS_ARES_QUERY_TIMEOUT_MS, kLookUpTimeoutMs);
  const absl::StatusOr<Endpoint> endpoint = ParseEndpoint(route.endpoint);
  if (!endpoint.ok()) return grpc::CreateCustomChannel(route.endpoint, credentials, arguments);
  std::string target = route.address;
  if (target.empty() && !route.has_proxy) target = AddressesInHostsFile(*endpoint);
  if (target.empty()) target = "dns:///" + route.endpoint;
  arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, route.endpoint);
  return grpc::CreateCustomChannel(target, credentials, arguments);
}

}  // namespace slipstream::node
