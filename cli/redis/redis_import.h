// import redis://: copies the keys of a running Redis, which it only reads. What users are
// promised: docs/migrating.md.
#ifndef SLIPSTREAM_CLI_REDIS_REDIS_IMPORT_H_
#define SLIPSTREAM_CLI_REDIS_REDIS_IMPORT_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/client/client.h"
#include "cli/redis/redis_url.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

struct RedisImportOptions {
  RedisUrl url;
  std::string key_prefix;    // Empty: each database goes where the Redis port looks for it.
  bool merges = false;       // Keys that only the node has are no fault.
  bool keeps_going = false;  // A source that is full or behind is read all the same.
};

// The exit code is kError if clients may now read something else than the source had.
absl::StatusOr<ExitCode> ImportRedis(RedisImportOptions options, Client& client, Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_REDIS_IMPORT_H_
