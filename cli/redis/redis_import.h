// import redis://: copies the strings, hashes and sets of a running Redis, which it only reads.
#ifndef SLIPSTREAM_CLI_REDIS_REDIS_IMPORT_H_
#define SLIPSTREAM_CLI_REDIS_REDIS_IMPORT_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/client/client.h"
#include "cli/redis/redis_url.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// Without `key_prefix`, each database goes where the Redis port looks for it by default. The exit
// code is kError if a key was left out.
absl::StatusOr<ExitCode> ImportRedis(RedisUrl url, const std::string& key_prefix, Client& client,
                                     Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_REDIS_IMPORT_H_
