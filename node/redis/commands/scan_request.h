// What SCAN and its kin for collections ask for.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_SCAN_REQUEST_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_SCAN_REQUEST_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/redis/format/glob.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {

struct ScanRequest {
  uint64_t cursor = 0;
  Glob pattern = Glob("*");
  int64_t count = 10;
  absl::optional<std::string> type = {};  // In lower case.
};

// `words` begins with the cursor.
absl::StatusOr<ScanRequest> ParseScanRequest(Words words);

// Refuses a pattern that could take long to match.
absl::StatusOr<Glob> PatternOf(absl::string_view word);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_SCAN_REQUEST_H_
