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

  // Connects and logs in. `timeout` holds for each wait.
  static absl::StatusOr<RedisLink> Open(const RedisUrl& url, absl::Duration timeout);

  // Commands leave with the next Receive.
  void Send(absl::Span<const absl::string_view> words);
  // ABORTED if the key has another type. Errors name the Redis.
  absl::StatusOr<Texts> Receive();
  // The same for a reply that has exactly one text.
  absl::StatusOr<std::string> ReceiveOne();
  absl::StatusOr<int64_t> ReceiveNumber();

  absl::Status Fault(absl::string_view what) const;

 private:
  RedisLink(redisContext* context, std::string name)
      : context_(context, redisFree), name_(std::move(name)) {}

  std::unique_ptr<redisContext, void (*)(redisContext*)> context_;
  std::string name_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_REDIS_LINK_H_
