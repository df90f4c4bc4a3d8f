// RedisLink: a connection to a Redis, by hiredis.
#ifndef SLIPSTREAM_CLI_REDIS_REDIS_LINK_H_
#define SLIPSTREAM_CLI_REDIS_REDIS_LINK_H_

#include <hiredis/hiredis.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "cli/redis/redis_url.h"

namespace slipstream::cli {

// Not thread-safe.
class RedisLink {
 public:
  // The strings and numbers of a reply, in their order. A null has none.
  using Texts = std::vector<std::string>;
  // An error is a refusal: ABORTED if the key has another type, PERMISSION_DENIED, UNIMPLEMENTED
  // for an unknown command, or else FAILED_PRECONDITION.
  using Reply = absl::StatusOr<Texts>;

  // Connects and logs in. `timeout` holds for each wait.
  static absl::StatusOr<RedisLink> Open(const RedisUrl& url, absl::Duration timeout);

  // Returns a reply for each command, or UNKNOWN if the connection fails. Only some are under way
  // at a time, but the caller must bound their replies. All errors name the Redis.
  absl::StatusOr<std::vector<Reply>> AskAll(absl::Span<const Texts> commands);
  // Returns both kinds of error.
  Reply Ask(const Texts& command);

  // Sends nothing if it is there already, as the right to read does not include SELECT.
  absl::Status Select(int64_t database);

  absl::StatusOr<int64_t> NumberOf(const Reply& reply) const;
  absl::Status Fault(absl::string_view what) const;

 private:
  RedisLink(redisContext* context, std::string name)
      : context_(context, redisFree), name_(std::move(name)) {}

  // Returns about how many bytes leave for it with the next Receive.
  size_t Send(const Texts& command);
  Reply Receive();

  std::unique_ptr<redisContext, void (*)(redisContext*)> context_;
  std::string name_;
  int64_t database_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_REDIS_LINK_H_
