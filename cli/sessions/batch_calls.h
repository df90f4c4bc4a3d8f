// The calls of commands that read some keys, and then replace them at one moment.
#ifndef SLIPSTREAM_CLI_SESSIONS_BATCH_CALLS_H_
#define SLIPSTREAM_CLI_SESSIONS_BATCH_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "cli/client/client.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// The limit of a node: docs/limits.md.
inline constexpr size_t kBatchKeysMax = 1000;
// A peer gets a batch of this size in one push.
inline constexpr size_t kBatchBytesMax = 1 << 20;

// Reads the first of `keys`, and as many more as fit an answer.
absl::StatusOr<v1::MultiGetResponse> ReadSomeKeys(absl::Span<const std::string> keys,
                                                  Client& client);

// Sends `request`, which has a write; returns how many of its writes were superseded. A single
// value that is too long for a Transact is put just after its condition was checked, and a write
// that comes between the two calls is not noticed.
absl::StatusOr<uint64_t> SendBatch(v1::TransactRequest request, Client& client);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SESSIONS_BATCH_CALLS_H_
