#include "node/redis/commands/errors.h"

#include <cmath>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "node/redis/format/floats.h"
#include "node/service/service.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kRepeatedBytesMax = 128;

// Clients may send a command again after any kind but ERR, so these must have written nothing.
absl::string_view KindOf(absl::string_view reason) {
  if (reason == gossip::kReasonNodeStale || reason == gossip::kReasonNotAMember ||
      reason == base::kReasonDraining)
    return "LOADING";
  if (reason == gossip::kReasonLevelUnreachable) return "CLUSTERDOWN";
  if (reason == base::kReasonTooBusy) return "TRYAGAIN";
  return reason == kReasonKeyMirrored ? "READONLY" : "ERR";
}

// Marks an error whose message is a whole line. It never leaves the node.
constexpr absl::string_view kWholeLine = "REDIS_LINE";
constexpr absl::string_view kCausePayload = "slipstream/redis-cause";

absl::Status NoFloatError() { return Error("ERR value is not a valid float"); }

}  // namespace

absl::Status Error(absl::string_view line) {
  return base::WithReason(absl::InvalidArgumentError(line), kWholeLine);
}

absl::Status Refusal(absl::string_view line, absl::string_view cause) {
  absl::Status status = Error(line);
  status.SetPayload(kCausePayload,
                    absl::Cord(cause.empty() ? line.substr(line.find(' ') + 1) : cause));
  return status;
}

std::string CauseOf(const absl::Status& status) {
  if (status.ok()) return "";
  const std::string reason = base::ReasonOf(status);
  if (reason == kWholeLine)
    return std::string(status.GetPayload(kCausePayload).value_or(absl::Cord()));
  return reason.empty() ? absl::StatusCodeToString(status.code()) : reason;
}

bool NeedsOtherNode(const absl::Status& status) {
  if (status.ok()) return false;
  const std::string line = ErrorLine(status);
  return absl::StartsWith(line, "LOADING ") || absl::StartsWith(line, kStandbyLine);
}

absl::Status SyntaxError() { return Error("ERR syntax error"); }

absl::Status WrongTypeError() {
  return Error("WRONGTYPE Operation against a key holding the wrong kind of value");
}

absl::Status ArityError(absl::string_view command) {
  return Error(absl::StrCat("ERR wrong number of arguments for '", absl::AsciiStrToLower(command),
                            "' command"));
}

absl::Status InDoubtError(const absl::Status& why) {
  // Such a cause may name a key's hash, which a limited client must not see.
  if (base::ReasonOf(why) == base::kReasonEngineFailed)
    return InDoubtError(absl::UnavailableError("the node's storage has a fault"));
  return base::WithReason(why, gossip::kReasonOutcomeUnknown);
}

absl::string_view Abridged(absl::string_view word) { return word.substr(0, kRepeatedBytesMax); }

absl::StatusOr<int64_t> IntegerOf(absl::string_view word) {
  if (const absl::optional<int64_t> number = ParseInteger(word)) return *number;
  return Error("ERR value is not an integer or out of range");
}

absl::StatusOr<size_t> CountOf(absl::string_view word, absl::string_view error_line) {
  if (const int64_t number = ParseInteger(word).value_or(-1); number >= 0) return number;
  return Error(error_line);
}

absl::StatusOr<double> ScoreOf(absl::string_view word) {
  if (const absl::optional<double> score = ParseScore(word)) return *score;
  return NoFloatError();
}

absl::StatusOr<long double> AmountOf(absl::string_view word) {
  if (const absl::optional<long double> amount = ParseAmount(word)) return *amount;
  return NoFloatError();
}

absl::StatusOr<int64_t> SumOf(int64_t one, int64_t other) {
  int64_t sum = 0;
  if (!__builtin_add_overflow(one, other, &sum)) return sum;
  return Error("ERR increment or decrement would overflow");
}

absl::StatusOr<std::string> SumOfAmounts(long double one, long double other) {
  if (std::isfinite(one + other)) return FormatAmount(one + other);
  return Error("ERR increment would produce NaN or Infinity");
}

std::string ErrorLine(const absl::Status& status) {
  const std::string reason = base::ReasonOf(status);
  if (reason == kWholeLine) return std::string(status.message());
  return absl::StrCat(KindOf(reason), " ", reason, reason.empty() ? "" : ": ", status.message());
}

void Conclude(const absl::Status& status, Reply& reply, size_t queued_count) {
  if (status.ok()) return;
  reply.Clear();
  const std::string line = ErrorLine(status);
  if (queued_count == 0 || NeedsOtherNode(status)) return reply.Error(line);
  reply.Array(queued_count);
  for (; queued_count > 0; --queued_count) reply.Error(line);
}

absl::Status CheckSize(const Reply& reply) {
  if (!reply.is_too_large()) return absl::OkStatus();
  return base::WithReason(absl::ResourceExhaustedError(
                              absl::StrCat("the reply would have over ", kReplyBytesMax, " bytes")),
                          base::kReasonAnswerSize);
}

}  // namespace slipstream::node::redis
