// Operation: a get, a put or a delete as a client asks for it, and the limits that it must keep.
#ifndef SLIPSTREAM_NODE_SERVICE_OPERATION_H_
#define SLIPSTREAM_NODE_SERVICE_OPERATION_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "node/service/access.h"
#include "storage/entry.h"
#include "storage/options.h"

namespace slipstream::node {

// It refers to the bytes of its request, which must live until it has run.
struct Operation {
  enum class Kind : uint8_t { kGet, kPut, kDelete };
  Kind kind = Kind::kPut;
  absl::string_view key;
  absl::string_view value = {};
  absl::optional<absl::Duration> ttl = {};
  uint64_t expires_at_ms = 0;  // In place of that.
  bool is_urgent = false;      // As in storage::Mutation. No client can ask for it.
  absl::Status error = {};  // Why its protocol could not make sense of it; it then fails with that.
};

// Times of expiry are below this, which is in the year 4199.
inline constexpr uint64_t kExpiryEndMs = uint64_t{1} << 46;

// All functions are thread-safe. Their errors are INVALID_ARGUMENT, with the reason that is named.

// KEY_SIZE unless `key` is within its limit.
absl::Status CheckKeySize(absl::string_view key, const storage::Limits& limits);
// MESSAGE_INVALID if `operation` has a value or an expiry and is no put, or has a wrong expiry.
absl::Status CheckForm(const Operation& operation);
// That, KEY_SIZE or VALUE_SIZE.
absl::Status CheckOperation(const Operation& operation, const storage::Limits& limits);
// BATCH_SIZE if there are more operations than one batch may hold.
absl::Status CheckOperationCount(size_t count, const storage::Limits& limits);
// That, or the same for their bytes of keys and values.
absl::Status CheckBatch(absl::Span<const Operation> operations, const storage::Limits& limits);

// What a caller needs for all of `operations`.
Access AccessFor(absl::Span<const Operation> operations);
// As Grants::CheckKey, for each of `operations`.
absl::Status CheckGrants(absl::Span<const Operation> operations, const Grants& grants);

// MESSAGE_INVALID unless `ttl` is longer than 0 and at most base::kTtlMax.
absl::Status CheckTtl(absl::Duration ttl);
// Returns the Unix milliseconds, rounded up, at which `ttl` from `now` is over; 0 for none.
uint64_t ExpiryOf(absl::optional<absl::Duration> ttl, absl::Time now);

// Returns the write that a put or a delete is at `now`. Errors as CheckTtl and CheckForm. Sizes are
// left to the engine.
absl::StatusOr<storage::Mutation> MutationOf(const Operation& operation, absl::Time now);
// The same for a batch. Errors name the operation; MESSAGE_INVALID if one is a get.
absl::StatusOr<std::vector<storage::Mutation>> MutationsOf(absl::Span<const Operation> operations,
                                                           absl::Time now);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_OPERATION_H_
