// The four ways in which a command names a time of expiry.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_EXPIRY_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_EXPIRY_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/redis/commands/command.h"

namespace slipstream::node::redis {

struct TimeForm {
  int64_t unit_ms;
  bool is_relative;

  friend bool operator==(const TimeForm&, const TimeForm&) = default;
};

inline constexpr TimeForm kEx = {1000, true};
inline constexpr TimeForm kPx = {1, true};
inline constexpr TimeForm kExAt = {1000, false};
inline constexpr TimeForm kPxAt = {1, false};

absl::optional<TimeForm> TimeFormNamed(absl::string_view option);

// Returns the Unix milliseconds that `word` stands for, which must be above 0.
absl::StatusOr<int64_t> PositiveExpiryOf(absl::string_view word, TimeForm form, const Call& call);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_EXPIRY_H_
