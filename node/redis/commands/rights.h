// Who a connection is, and what it may do. The rules are in docs/redis.md.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_RIGHTS_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_RIGHTS_H_

#include <functional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/redis/commands/command.h"

namespace slipstream::node::redis {

// Tells whose certificate a connection has shown. It is empty without TLS.
using Identify = std::function<absl::StatusOr<Identity>()>;

// Returns who a connection is now, if it was `before`. Passwords and certificates can be withdrawn.
absl::StatusOr<User> CurrentUser(const absl::optional<User>& before, const Identify& identify,
                                 const Shared& shared);

// The next three return NOPERM. Keys have their database's prefix.
absl::Status CheckMayRun(const User& user, const CommandSpec& spec);
absl::Status CheckMayUseKey(const User& user, absl::string_view key, Access access,
                            const KeyRules& rules);
absl::Status CheckMayUsePrefix(const User& user, absl::string_view prefix, Access access);

// Whether `status` is NOPERM or WRONGPASS.
bool IsAccessDenied(const absl::Status& status);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_RIGHTS_H_
