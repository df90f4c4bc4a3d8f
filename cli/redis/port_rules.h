// PortRules: what a node's status tells of how its Redis port stores keys.
#ifndef SLIPSTREAM_CLI_REDIS_PORT_RULES_H_
#define SLIPSTREAM_CLI_REDIS_PORT_RULES_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "node/redis/format/key_rules.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

struct PortRules {
  // If they are not told, these have the default databases, in which any key may be a session.
  node::redis::KeyRules rules;
  bool is_told = false;  // Not without a port, or to a limited client.
  bool writes_lists = false;
};

PortRules PortRulesOf(const v1::StatusResponse& status);

// Returns the name by which Redis clients know `key`; nothing if it is in no database.
std::optional<absl::string_view> RedisNameOf(absl::string_view key,
                                             const node::redis::KeyRules& rules);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_PORT_RULES_H_
