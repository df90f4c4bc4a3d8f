#include "node/sockets/endpoint.h"

#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>

#include <algorithm>
#include <cstring>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"

namespace slipstream::node {
namespace {

constexpr size_t kHostBytesMax = 253;  // RFC 1035.
constexpr absl::string_view kShape = "must be HOST:PORT, like 10.0.0.1:7400 or [::1]:7400";

bool IsSame(const SocketAddress& a, const SocketAddress& b) {
  return a.length == b.length && std::memcmp(&a.storage, &b.storage, a.length) == 0;
}

// Returns what `text` is if it is another thing that people write for an endpoint; else nothing.
absl::string_view WhatElse(absl::string_view text) {
  if (absl::StrContains(text, "://")) return "is a URL";
  if (absl::StrContains(text, "/")) return "has a slash in it";
  if (std::any_of(text.begin(), text.end(), absl::ascii_isspace)) return "has a space in it";
  const bool is_number = std::all_of(text.begin(), text.end(), absl::ascii_isdigit);
  return !text.empty() && is_number ? "is a port without a host" : "";
}

bool LooksLikeIpv6(absl::string_view host) {
  const absl::string_view address = host.substr(0, host.find('%'));
  return std::all_of(address.begin(), address.end(), [](char c) {
    return absl::ascii_isxdigit(static_cast<unsigned char>(c)) || c == ':' || c == '.';
  });
}

}  // namespace

absl::StatusOr<Endpoint> ParseEndpoint(absl::string_view text) {
  const auto invalid = [text](absl::string_view what) {
    return absl::InvalidArgumentError(absl::StrCat("\"", text, "\": ", what, "; ", kShape));
  };
  if (const absl::string_view what = WhatElse(text); !what.empty()) return invalid(what);
  const size_t colon = text.rfind(':');
  if (colon == absl::string_view::npos) return invalid("has no port");
  absl::string_view host = text.substr(0, colon);
  const absl::string_view port = text.substr(colon + 1);
  if (absl::StartsWith(host, "[") && absl::EndsWith(host, "]")) {
    host = host.substr(1, host.size() - 2);
    if (host.find(':') == absl::string_view::npos) {
      return invalid("what is in brackets is no IPv6 address");
    }
  } else if (host.find(':') != absl::string_view::npos) {
    return invalid(LooksLikeIpv6(host) ? "an IPv6 address stands in brackets"
                                       : "has more than one colon");
  }
  if (host.empty()) return invalid("has no host");
  if (host.size() > kHostBytesMax || !std::all_of(host.begin(), host.end(), [](char c) {
        return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_' || c == ':' || c == '%';
      })) {
    return invalid("the host is neither a name nor an address");
  }
  uint32_t number = 0;
  const bool digits = !port.empty() && std::all_of(port.begin(), port.end(), absl::ascii_isdigit);
  if (!digits || !absl::SimpleAtoi(port, &number) || number > UINT16_MAX) {
    return invalid("the port is no number from 0 to 65535");
  }
  return Endpoint{.host = std::string(host), .port = static_cast<uint16_t>(number)};
}

std::string ToString(const Endpoint& endpoint) {
  const bool brackets = endpoint.host.find(':') != std::string::npos;
  return absl::StrCat(brackets ? "[" : "", endpoint.host, brackets ? "]:" : ":", endpoint.port);
}

bool HasHungUp(int connection_fd) {
  pollfd asked{.fd = connection_fd, .events = POLLRDHUP, .revents = 0};
  return poll(&asked, 1, /*timeout=*/0) > 0;
}

SocketAddress RemoteAddressOf(int connection_fd) {
  SocketAddress address{.length = sizeof(sockaddr_storage)};
  if (getpeername(connection_fd, reinterpret_cast<sockaddr*>(&address.storage), &address.length) !=
      0) {
    return {};
  }
  const auto* v6 = reinterpret_cast<const sockaddr_in6*>(&address.storage);
  if (address.storage.ss_family != AF_INET6 || !IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr)) {
    return address;
  }
  sockaddr_in v4 = {};
  v4.sin_family = AF_INET;
  v4.sin_port = v6->sin6_port;
  v4.sin_addr.s_addr = v6->sin6_addr.s6_addr32[3];
  SocketAddress unmapped{.length = sizeof(v4)};
  std::memcpy(&unmapped.storage, &v4, sizeof(v4));
  return unmapped;
}

std::string HostOf(const SocketAddress& address) {
  char host[NI_MAXHOST];
  const int error = getnameinfo(reinterpret_cast<const sockaddr*>(&address.storage), address.length,
                                host, sizeof(host), nullptr, 0, NI_NUMERICHOST);
  return error == 0 ? host : "";
}

bool IsLoopback(const SocketAddress& address) {
  if (address.storage.ss_family == AF_INET) {
    const auto* v4 = reinterpret_cast<const sockaddr_in*>(&address.storage);
    return ntohl(v4->sin_addr.s_addr) >> 24 == 127;
  }
  if (address.storage.ss_family == AF_INET6) {
    return IN6_IS_ADDR_LOOPBACK(
        &reinterpret_cast<const sockaddr_in6*>(&address.storage)->sin6_addr);
  }
  return false;
}

absl::StatusOr<std::vector<SocketAddress>> Resolve(const Endpoint& endpoint) {
  addrinfo hints = {};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE;
  addrinfo* found = nullptr;
  const int error =
      getaddrinfo(endpoint.host.c_str(), absl::StrCat(endpoint.port).c_str(), &hints, &found);
  if (error != 0) {
    return absl::NotFoundError(absl::StrCat("host ", endpoint.host, ": ", gai_strerror(error)));
  }
  const absl::Cleanup free_found = [found] { freeaddrinfo(found); };
  std::vector<SocketAddress> addresses;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    SocketAddress address{.length = one->ai_addrlen};
    SLIP_CHECK(address.length <= sizeof(address.storage));
    std::memcpy(&address.storage, one->ai_addr, address.length);
    // /etc/hosts may list one twice.
    const bool listed = std::any_of(addresses.begin(), addresses.end(),
                                    [&](const auto& other) { return IsSame(other, address); });
    if (!listed) addresses.push_back(address);
  }
  return addresses;
}

absl::StatusOr<Reach> ReachOf(const std::string& host) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<SocketAddress> addresses,
                        Resolve({.host = host, .port = 0}));
  const bool all_loopback = std::all_of(addresses.begin(), addresses.end(), IsLoopback);
  return all_loopback ? Reach::kLoopback : Reach::kNetwork;
}

}  // namespace slipstream::node
