#include "tests/bench/free_port.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <set>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"

namespace slipstream::bench {

absl::StatusOr<uint16_t> FreePort() {
  const int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return absl::UnavailableError(std::strerror(errno));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t length = sizeof(address);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  const bool is_bound =
      bind(descriptor, generic, length) == 0 && getsockname(descriptor, generic, &length) == 0;
  close(descriptor);
  if (!is_bound) return absl::UnavailableError("no free port on 127.0.0.1");
  return ntohs(address.sin_port);
}

absl::StatusOr<std::vector<std::string>> FreeAddresses(size_t count) {
  std::set<std::string> addresses;
  while (addresses.size() < count) {
    SLIP_ASSIGN_OR_RETURN(const uint16_t port, FreePort());
    addresses.insert(absl::StrCat("127.0.0.1:", port));
  }
  return std::vector<std::string>(addresses.begin(), addresses.end());
}

}  // namespace slipstream::bench
