#include "cli/client/addresses.h"

#include <netdb.h>
#include <sys/socket.h>

#include <cstddef>
#include <set>

#include "absl/strings/str_cat.h"

namespace slipstream::cli {

std::vector<std::string> AddressesOf(const std::string& endpoint) {
  const size_t colon = endpoint.rfind(':');
  const addrinfo hints = {.ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(endpoint.substr(0, colon).c_str(), nullptr, &hints, &found) != 0) return {};
  std::set<std::string> uris;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    char host[NI_MAXHOST];
    if (::getnameinfo(each->ai_addr, each->ai_addrlen, host, sizeof(host), nullptr, 0,
                      NI_NUMERICHOST) != 0) {
      continue;
    }
    uris.insert(each->ai_family == AF_INET6
                    ? absl::StrCat("ipv6:[", host, "]", endpoint.substr(colon))
                    : absl::StrCat("ipv4:", host, endpoint.substr(colon)));
  }
  ::freeaddrinfo(found);
  return {uris.begin(), uris.end()};
}

}  // namespace slipstream::cli
