#include "node/redis/port/own_standing.h"

#include <unistd.h>

#include <array>

#include "absl/status/statusor.h"
#include "base/crc32c.h"
#include "node/sockets/endpoint.h"

namespace slipstream::node::redis {
namespace {

bool IsEveryAddress(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

}  // namespace

std::string AnnouncedHost(const PortOptions& options, const std::string& listen_host,
                          const ClusterView& cluster) {
  if (!options.announce.host.empty()) return options.announce.host;
  const std::string& host = options.listen.host;
  if (!IsEveryAddress(host) && host != listen_host) return host;
  for (const MemberState& member : cluster.members) {
    if (!member.self) continue;
    if (const absl::StatusOr<Endpoint> own = ParseEndpoint(member.endpoint); own.ok())
      return own->host.substr(0, gossip::kGroupTextBytesMax);
  }
  if (!IsEveryAddress(listen_host)) return listen_host;
  std::array<char, gossip::kGroupTextBytesMax> name = {};
  return gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "localhost";
}

void DescribeSettings(const PortOptions& options, const std::shared_ptr<const Users>& users,
                      gossip::GroupStanding& own) {
  own.port = options.announce.port != 0 ? options.announce.port : options.listen.port;
  own.runs_scripts = options.runs_scripts;
  if (users == nullptr) return;
  // A sum, as the order of the lines makes no difference.
  for (const User& user : *users) own.users_crc += base::Crc32c(FormatUsers({user}));
}

}  // namespace slipstream::node::redis
