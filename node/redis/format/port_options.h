// What the flags --redis-* say.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_PORT_OPTIONS_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_PORT_OPTIONS_H_

#include <cstddef>
#include <string>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/redis/format/key_rules.h"
#include "node/sockets/endpoint.h"

namespace slipstream::node::redis {

struct PortOptions {
  Endpoint listen;
  KeyRules rules;
  std::string users_path = {};  // Empty: there are no passwords.
  bool runs_scripts = false;
  absl::optional<Endpoint> plain_listen = {};  // Without TLS, on loopback.
  size_t loop_count = 1;
  std::string group = {};  // Empty: the node is in none.
  absl::Duration down_after = absl::Seconds(3);
  // The address that a Sentinel gives for this node. An empty host and the port 0 are found out.
  Endpoint announce = {};
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_PORT_OPTIONS_H_
