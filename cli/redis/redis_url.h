// The address of a Redis: redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE].
#ifndef SLIPSTREAM_CLI_REDIS_REDIS_URL_H_
#define SLIPSTREAM_CLI_REDIS_REDIS_URL_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {

struct RedisUrl {
  std::string host;
  int port = 6379;
  std::string user;
  std::string password;
  std::optional<int64_t> database;  // None: all.
};

inline constexpr absl::string_view kRedisUrlAdvice =
    "write a Redis as redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]";

bool IsRedisUrl(absl::string_view text);
// Returns whether `text` looks like an address with a login, in whatever form.
bool MayHoldPassword(absl::string_view text);

// Its errors are those of usage, and do not repeat `text`, which may hold a password.
absl::StatusOr<RedisUrl> ParseRedisUrl(absl::string_view text);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_REDIS_URL_H_
