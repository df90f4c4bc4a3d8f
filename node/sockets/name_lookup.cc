#include "node/sockets/name_lookup.h"

#include <arpa/inet.h>
#include <netdb.h>

#include <cstring>
#include <set>

#include "absl/strings/match.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kLookupLife = absl::Minutes(1);

bool IsAddress(const std::string& host) {
  in6_addr bytes{};
  return inet_pton(AF_INET, host.c_str(), &bytes) == 1 ||
         inet_pton(AF_INET6, host.c_str(), &bytes) == 1;
}

// As gRPC names them.
std::vector<std::string> TargetsOf(const std::vector<SocketAddress>& addresses, uint16_t port) {
  std::set<std::string> targets;
  for (const SocketAddress& each : addresses) {
    const Endpoint address{.host = HostOf(each), .port = port};
    targets.insert((absl::StrContains(address.host, ':') ? "ipv6:" : "ipv4:") + ToString(address));
  }
  return {targets.begin(), targets.end()};
}

}  // namespace

std::vector<std::string> AddressesOf(const std::string& endpoint) {
  const absl::StatusOr<Endpoint> parsed = ParseEndpoint(endpoint);
  if (!parsed.ok()) return {};
  return TargetsOf(Resolve(*parsed).value_or(std::vector<SocketAddress>()), parsed->port);
}

struct NameLookup::Request {
  ~Request() {
    if (call.ar_result != nullptr) freeaddrinfo(call.ar_result);
  }

  std::string host;
  addrinfo hints = {.ai_flags = AI_ADDRCONFIG, .ai_socktype = SOCK_STREAM};
  gaicb call = {};
};

NameLookup::NameLookup(const std::string& endpoint)
    : endpoint_(ParseEndpoint(endpoint).value_or(Endpoint())) {}

NameLookup::~NameLookup() {
  // The C library writes to a request that it cannot cancel. To wait would hold up the node's end.
  if (request_ != nullptr && gai_cancel(&request_->call) == EAI_NOTCANCELED) request_.release();
}

const std::vector<std::string>& NameLookup::Addresses() {
  if (request_ != nullptr && gai_error(&request_->call) != EAI_INPROGRESS) TakeResult();
  const bool is_name = !endpoint_.host.empty() && !IsAddress(endpoint_.host);
  if (is_name && request_ == nullptr && SteadyNow() - begun_at_ >= kLookupLife) {
    begun_at_ = SteadyNow();
    request_ = std::make_unique<Request>();
    request_->host = endpoint_.host;
    gaicb* call = &request_->call;
    call->ar_name = request_->host.c_str();
    call->ar_request = &request_->hints;
    // Without addresses the name is dialed, and that reports what is wrong.
    if (getaddrinfo_a(GAI_NOWAIT, &call, 1, nullptr) != 0) request_.reset();
  }
  return addresses_;
}

void NameLookup::TakeResult() {
  std::vector<SocketAddress> found;
  for (const addrinfo* each = request_->call.ar_result; each != nullptr; each = each->ai_next) {
    SocketAddress address{.length = each->ai_addrlen};
    std::memcpy(&address.storage, each->ai_addr, each->ai_addrlen);
    found.push_back(address);
  }
  addresses_ = TargetsOf(found, endpoint_.port);
  request_.reset();
}

}  // namespace slipstream::node
