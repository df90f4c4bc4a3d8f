#include "node/peer/own_address.h"

#include <unistd.h>

#include <climits>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "node/rpc/serving.h"
#include "node/sockets/endpoint.h"

namespace slipstream::node {

std::string OwnAddress(const std::string& listen_address, const std::vector<MemberState>& members) {
  for (const MemberState& member : members) {
    if (member.self) return member.endpoint;
  }
  const absl::StatusOr<Endpoint> listen = ParseEndpoint(listen_address);
  if (!listen.ok() || (listen->host != "0.0.0.0" && listen->host != "::")) return listen_address;
  // The kernel takes any bytes for a name; a Protobuf string holds UTF-8 only.
  return ToString(Endpoint{.host = absl::CHexEscape(HostName()), .port = listen->port});
}

std::string OwnAddress(const Serving& serving) {
  return OwnAddress(serving.listen_address, serving.replica->cluster().members);
}

std::string HostName() {
  char name[HOST_NAME_MAX + 1] = {};
  return gethostname(name, sizeof(name) - 1) == 0 && name[0] != '\0' ? name : "localhost";
}

}  // namespace slipstream::node
