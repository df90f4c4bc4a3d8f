#include "cli/client/call_error.h"

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/old_programs.h"
#include "cli/client/outcome.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/text.h"
#include "gossip/marks/level.h"

namespace slipstream::cli {
namespace {

constexpr char kReasonMetadata[] = "slipstream-reason";
constexpr char kTokenMetadata[] = "slipstream-token";
constexpr char kVersionMetadata[] = "slipstream-version";
constexpr absl::string_view kTokenPayload = "slipstream.cli/token";
// Marks the error of a node that had made the write by then.
constexpr absl::string_view kWrittenPayload = "slipstream.cli/written";

std::string Trailer(const grpc::ClientContext& context, const char* name) {
  const auto& metadata = context.GetServerTrailingMetadata();
  const auto found = metadata.find(name);
  return found == metadata.end() ? "" : Escape({found->second.data(), found->second.size()});
}

// Adds to the error of a call without an answer what that means for a write.
absl::Status InDoubt(const absl::Status& status, Effect effect) {
  if (IsHarmless(effect)) return status;
  if (effect == Effect::kChangeOfMembers) {
    return WithMessage(status, absl::StrCat(status.message(),
                                            "; the change may still be made, as slipctl member "
                                            "list will show"));
  }
  const absl::Status told = WithMessage(
      status, absl::StrCat(status.message(), "; it is not known whether the write was done"));
  return effect == Effect::kWrite ? told : base::WithReason(told, gossip::kReasonOutcomeUnknown);
}

}  // namespace

absl::Status NoAnswerError(const CallOptions& call) {
  const absl::Status error = absl::DeadlineExceededError(
      absl::StrCat("no answer from ", call.endpoint, " within ", DescribeDuration(call.timeout)));
  return InDoubt(MarkAsOfCall(error), call.effect);
}

absl::Status TooOldError(absl::string_view endpoint) {
  return MarkAsOfCall(absl::UnimplementedError(
      absl::StrCat(endpoint, " is no Slipstream node, or is too old: ", base::kHowToUpgrade)));
}

absl::Status ErrorOf(const grpc::Status& status, const grpc::ClientContext& context,
                     const CallOptions& call) {
  if (status.ok()) return absl::OkStatus();
  absl::Status error = MarkAsOfCall(
      {static_cast<absl::StatusCode>(status.error_code()), Escape(status.error_message())});
  const std::string reason = Trailer(context, kReasonMetadata);
  const std::string version = Trailer(context, kVersionMetadata);
  if (!version.empty() &&
      (reason == gossip::kReasonOutcomeUnknown || call.effect == Effect::kWriteAtLevel)) {
    return WithUnsettledVersion(base::WithReason(error, gossip::kReasonOutcomeUnknown), version);
  }
  if (absl::IsNotFound(error)) {
    error.SetPayload(kTokenPayload, absl::Cord(Trailer(context, kTokenMetadata)));
  }
  if (!reason.empty()) {
    error = base::WithReason(error, reason);
    if (version.empty() || IsHarmless(call.effect)) return error;
    error = InDoubt(error, call.effect);
    error.SetPayload(kWrittenPayload, absl::Cord(version));
    return error;
  }
  if ((call.effect == Effect::kPlanOfMembers || call.effect == Effect::kChangeOfMembers) &&
      (absl::IsUnavailable(error) || absl::IsDeadlineExceeded(error))) {
    return InDoubt(WithMessage(error, absl::StrCat(call.endpoint, ": ", error.message())),
                   call.effect);
  }
  if (absl::IsDeadlineExceeded(error)) return NoAnswerError(call);
  if (absl::IsUnavailable(error)) {
    return InDoubt(WithMessage(error, absl::StrCat("lost the connection to ", call.endpoint)),
                   call.effect);
  }
  if (absl::IsUnimplemented(error)) return TooOldError(call.endpoint);
  error = WithMessage(error, absl::StrCat(call.endpoint, ": ", error.message()));
  // So gRPC tells of a stream that was reset.
  return absl::IsCancelled(error) || absl::IsInternal(error) ? InDoubt(error, call.effect) : error;
}

std::string TokenOf(const absl::Status& status) {
  return std::string(status.GetPayload(kTokenPayload).value_or(absl::Cord()));
}

bool WasWritten(const absl::Status& status) {
  return status.GetPayload(kWrittenPayload).has_value();
}

}  // namespace slipstream::cli
