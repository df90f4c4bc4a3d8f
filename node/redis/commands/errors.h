// The errors of commands, in the words that Redis clients know. docs/redis.md lists their kinds.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_ERRORS_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_ERRORS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {

// `line` is all of the reply. It begins with its kind, such as ERR.
absl::Status Error(absl::string_view line);
// The same for a command that a Redis would run, so that the operator is told `cause`. That is one
// of a few phrases, and names no key. If it is empty, the line is such a phrase.
absl::Status Refusal(absl::string_view line, absl::string_view cause = "");
// Returns that cause, or the reason of an error of node/service. It is empty for a plain Error.
std::string CauseOf(const absl::Status& status);
// How a standby's refusal begins. Clients know it by these words.
inline constexpr absl::string_view kStandbyLine =
    "READONLY You can't write against a read only replica.";
// Whether `status` is LOADING or a standby's refusal, behind which the connection is closed.
bool NeedsOtherNode(const absl::Status& status);

absl::Status SyntaxError();
absl::Status WrongTypeError();
absl::Status ArityError(absl::string_view command);
// For a write whose wait has failed with `why`. No client takes it as a cause to try again.
absl::Status InDoubtError(const absl::Status& why);

// Returns as much of a client's word as an error repeats.
absl::string_view Abridged(absl::string_view word);
// As ParseInteger.
absl::StatusOr<int64_t> IntegerOf(absl::string_view word);
// The same for a number that must not be negative.
absl::StatusOr<size_t> CountOf(
    absl::string_view word,
    absl::string_view error_line = "ERR value is out of range, must be positive");
absl::StatusOr<double> ScoreOf(absl::string_view word);
absl::StatusOr<long double> AmountOf(absl::string_view word);
absl::StatusOr<int64_t> SumOf(int64_t one, int64_t other);
// Returns the sum as it is stored.
absl::StatusOr<std::string> SumOfAmounts(long double one, long double other);

// Returns the line for one of these errors, or for one of node/service.
std::string ErrorLine(const absl::Status& status);
// Replaces `reply` by that line, unless `status` is OK. An EXEC gives it once for each of its
// `queued_count` commands, as some clients wait for that many replies whatever comes.
void Conclude(const absl::Status& status, Reply& reply, size_t queued_count = 0);
// Returns an error if `reply` is beyond kReplyBytesMax.
absl::Status CheckSize(const Reply& reply);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_ERRORS_H_
