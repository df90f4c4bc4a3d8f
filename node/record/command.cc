#include "node/record/command.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "gossip/marks/level.h"

namespace slipstream::node {
namespace {

// What Protobuf adds, at most.
constexpr size_t kCommandOverheadBytes = 64;
constexpr size_t kConditionOverheadBytes = 32;

}  // namespace

size_t Command::MessageBytes() const {
  size_t bytes =
      kCommandOverheadBytes + key.size() + value.size() + token.size() * sizeof(base::Version);
  for (const Condition& each : conditions) bytes += kConditionOverheadBytes + each.value.size();
  return bytes;
}

absl::Status NotServed(absl::string_view why) {
  return base::WithReason(absl::UnavailableError(why), gossip::kReasonLevelUnreachable);
}

absl::Status OutcomeUnknown(absl::string_view why) {
  return base::WithReason(
      absl::DeadlineExceededError(absl::StrCat("the write may or may not last: ", why)),
      gossip::kReasonOutcomeUnknown);
}

}  // namespace slipstream::node
