// The errors of commands, in the words that Redis clients know. docs/redis.md lists their kinds.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_ERRORS_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_ERRORS_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {

// `line` is all of the reply. It begins with its kind, such as ERR.
absl::Status Error(absl::string_view line);

absl::Status SyntaxError();
absl::Status WrongTypeError();
absl::Status ArityError(absl::string_view command);
// For a write whose wait has failed with `why`. No client takes it as a cause to try again.
absl::Status InDoubtError(const absl::Status& why);

// Returns as much of a client's word as an error repeats.
absl::string_view Abridged(absl::string_view word);
// As ParseInteger.
absl::StatusOr<int64_t> IntegerOf(absl::string_view word);
absl::StatusOr<int64_t> SumOf(int64_t one, int64_t other);

// Returns the line for one of these errors, or for one of node/service.
std::string ErrorLine(const absl::Status& status);
// Replaces `reply` by that line, unless `status` is OK.
void Conclude(const absl::Status& status, Reply& reply);
// Returns an error if `reply` is beyond kReplyBytesMax.
absl::Status CheckSize(const Reply& reply);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_ERRORS_H_
