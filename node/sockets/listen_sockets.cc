#include "node/sockets/listen_sockets.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <limits>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"

namespace slipstream::node {
namespace {

// How often another free port is tried when the first address has one that a later one has not.
constexpr int kPortAttemptsMax = 16;

in_port_t& PortOf(SocketAddress& address) {
  return address.storage.ss_family == AF_INET6
             ? reinterpret_cast<sockaddr_in6*>(&address.storage)->sin6_port
             : reinterpret_cast<sockaddr_in*>(&address.storage)->sin_port;
}

// Whether it is [::], whose socket takes IPv4 too.
bool IsAnyAddress(const SocketAddress& address) {
  return address.storage.ss_family == AF_INET6 &&
         IN6_IS_ADDR_UNSPECIFIED(
             &reinterpret_cast<const sockaddr_in6*>(&address.storage)->sin6_addr);
}

SocketAddress AnyIpv4Address() {
  SocketAddress address{.length = sizeof(sockaddr_in)};
  address.storage.ss_family = AF_INET;  // The rest is 0, as it should be.
  return address;
}

std::string ToText(SocketAddress address) {
  std::array<char, NI_MAXHOST> host;
  const int error = getnameinfo(reinterpret_cast<const sockaddr*>(&address.storage), address.length,
                                host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
  return ToString(
      {.host = error == 0 ? host.data() : gai_strerror(error), .port = ntohs(PortOf(address))});
}

absl::Status ListenError(const Endpoint& endpoint, const SocketAddress& address, int error) {
  std::string place = ToText(address);
  if (const std::string asked_for = ToString(endpoint); asked_for != place) {
    place = absl::StrCat(asked_for, ": ", place);
  }
  switch (error) {
    case EADDRINUSE:
      return absl::AlreadyExistsError(absl::StrCat(
          place, " is in use by another process; choose another port, or 0 for a free one"));
    case EACCES:
      return absl::PermissionDeniedError(absl::StrCat(
          place, ": user ", geteuid(), " may not listen there; ports below 1024 are privileged"));
    case EADDRNOTAVAIL:
    case EAFNOSUPPORT:
      return absl::FailedPreconditionError(
          absl::StrCat(place, ": this machine has no such address"));
    default:
      return absl::UnavailableError(absl::StrCat(place, ": ", std::strerror(error)));
  }
}

void SetOption(int socket_fd, int level, int name, int value) {
  SLIP_CHECK(setsockopt(socket_fd, level, name, &value, sizeof(value)) == 0);
}

// Sets what connections inherit, and how the address is shared.
void Configure(int socket_fd, int family) {
  SetOption(socket_fd, IPPROTO_TCP, TCP_NODELAY, 1);
  SetOption(socket_fd, IPPROTO_TCP, TCP_USER_TIMEOUT,
            static_cast<int>(absl::ToInt64Milliseconds(kUnacknowledgedMax)));
  // Connections of an earlier daemon that linger do not count. SO_REUSEPORT is left out: with it, a
  // second daemon would get every other connection.
  SetOption(socket_fd, SOL_SOCKET, SO_REUSEADDR, 1);
  if (family == AF_INET6) SetOption(socket_fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
}

// Whether `address` is a socket at which nobody listens.
bool IsLeftOver(const sockaddr_un& address) {
  struct stat facts;
  if (lstat(address.sun_path, &facts) != 0 || !S_ISSOCK(facts.st_mode)) return false;
  const int probe = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (probe < 0) return false;
  const bool is_refused =
      connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 &&
      errno == ECONNREFUSED;
  close(probe);
  return is_refused;
}

absl::Status UnixError(const std::string& path, int error) {
  if (error == EADDRINUSE)
    return absl::AlreadyExistsError(path + " is in use by another process, or is no socket");
  return absl::FailedPreconditionError(absl::StrCat(path, ": ", std::strerror(error)));
}

}  // namespace

absl::StatusOr<ListenSockets> ListenSockets::Open(const Endpoint& endpoint,
                                                  const std::vector<SocketAddress>& addresses) {
  SLIP_CHECK(!addresses.empty());
  for (int attempt = 1;; ++attempt) {
    ListenSockets sockets(endpoint);
    const absl::Status status = sockets.AddAll(addresses);
    if (status.ok()) return sockets;
    const bool other_port_may_do = endpoint.port == 0 && absl::IsAlreadyExists(status);
    if (!other_port_may_do || attempt == kPortAttemptsMax) return status;
  }
}

absl::Status ListenSockets::AddUnix(const std::string& path) {
  sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = {}};
  if (path.size() >= sizeof(address.sun_path)) return UnixError(path, ENAMETOOLONG);
  path.copy(address.sun_path, path.size());
  if (IsLeftOver(address)) unlink(path.c_str());
  const int socket_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket_fd < 0) return UnixError(path, errno);
  descriptors_.push_back(socket_fd);
  if (bind(socket_fd, reinterpret_cast<sockaddr*>(&address), sizeof(address)) != 0)
    return UnixError(path, errno);
  path_ = path;
  // Nobody can connect before it listens.
  if (chmod(path.c_str(), S_IRUSR | S_IWUSR | S_IRGRP | S_IWGRP) != 0 ||
      listen(socket_fd, std::numeric_limits<int>::max()) != 0)
    return UnixError(path, errno);
  return absl::OkStatus();
}

std::string SocketPathOf(int connection_fd) {
  sockaddr_un address = {};
  socklen_t length = sizeof(address) - 1;  // The path then ends in a zero.
  const bool is_known =
      getsockname(connection_fd, reinterpret_cast<sockaddr*>(&address), &length) == 0;
  return is_known && address.sun_family == AF_UNIX ? address.sun_path : "";
}

ListenSockets::~ListenSockets() {
  if (!descriptors_.empty() && !path_.empty()) unlink(path_.c_str());
  for (const int socket_fd : descriptors_) close(socket_fd);
}

absl::Status ListenSockets::AddAll(const std::vector<SocketAddress>& addresses) {
  absl::Status missing;
  for (const SocketAddress& address : addresses) {
    absl::Status status = Add(address);
    // Where IPv6 is switched off, IPv4 is all there is.
    if (absl::IsFailedPrecondition(status) && IsAnyAddress(address)) status = Add(AnyIpv4Address());
    if (absl::IsFailedPrecondition(status)) {
      missing = status;
    } else if (!status.ok()) {
      return status;
    }
  }
  return descriptors_.empty() ? missing : absl::OkStatus();
}

absl::Status ListenSockets::Add(SocketAddress address) {
  PortOf(address) = htons(port_);
  const int socket_fd =
      socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket_fd < 0) return ListenError(endpoint_, address, errno);
  descriptors_.push_back(socket_fd);
  Configure(socket_fd, address.storage.ss_family);
  auto* const bytes = reinterpret_cast<sockaddr*>(&address.storage);
  // The system cuts the number of connections that may wait to what it allows.
  if (bind(socket_fd, bytes, address.length) != 0 ||
      listen(socket_fd, std::numeric_limits<int>::max()) != 0) {
    const absl::Status error = ListenError(endpoint_, address, errno);
    descriptors_.pop_back();
    close(socket_fd);
    return error;
  }
  SLIP_CHECK(getsockname(socket_fd, bytes, &address.length) == 0);
  port_ = ntohs(PortOf(address));
  return absl::OkStatus();
}

}  // namespace slipstream::node
