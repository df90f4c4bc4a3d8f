#include "node/redis/commands/errors.h"

#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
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

}  // namespace

absl::Status Error(absl::string_view line) {
  return base::WithReason(absl::InvalidArgumentError(line), kWholeLine);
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

absl::StatusOr<int64_t> SumOf(int64_t one, int64_t other) {
  int64_t sum = 0;
  if (!__builtin_add_overflow(one, other, &sum)) return sum;
  return Error("ERR increment or decrement would overflow");
}

std::string ErrorLine(const absl::Status& status) {
  const std::string reason = base::ReasonOf(status);
  if (reason == kWholeLine) return std::string(status.message());
  return absl::StrCat(KindOf(reason), " ", reason, reason.empty() ? "" : ": ", status.message());
}

void Conclude(const absl::Status& status, Reply& reply) {
  if (status.ok()) return;
  reply.Clear();
  reply.Error(ErrorLine(status));
}

absl::Status CheckSize(const Reply& reply) {
  if (!reply.is_too_large()) return absl::OkStatus();
  return base::WithReason(absl::ResourceExhaustedError(
                              absl::StrCat("the reply would have over ", kReplyBytesMax, " bytes")),
                          base::kReasonAnswerSize);
}

}  // namespace slipstream::node::redis
