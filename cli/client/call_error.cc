#include "cli/client/call_error.h"

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "cli/client/outcome.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/text.h"
#include "gossip/marks/disk_state.h"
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

bool IsHarmless(Effect effect) {
  return effect == Effect::kNone || effect == Effect::kPlanOfMembers;
}

// Whether `reason` speaks of the node that has refused a call, and not of the call.
bool IsTroubleOfNode(absl::string_view reason) {
  return reason == base::kReasonClockWrong || reason == base::kReasonDiskFull ||
         reason == base::kReasonMirrorIncomplete || reason == base::kReasonRecordDamaged ||
         reason == base::kReasonTooBusy;
}

// Whether no node has given `status`, but gRPC, as when a proxy answers with an error of HTTP.
bool IsOfTransport(const absl::Status& status) {
  return base::ReasonOf(status).empty() && (absl::IsUnknown(status) || absl::IsInternal(status));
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
  return InDoubt(absl::DeadlineExceededError(absl::StrCat(
                     "no answer from ", call.endpoint, " within ", DescribeDuration(call.timeout))),
                 call.effect);
}

absl::Status ErrorOf(const grpc::Status& status, const grpc::ClientContext& context,
                     const CallOptions& call) {
  if (status.ok()) return absl::OkStatus();
  absl::Status error(static_cast<absl::StatusCode>(status.error_code()),
                     Escape(status.error_message()));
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
  if (absl::IsUnimplemented(error)) {
    return WithMessage(
        error, absl::StrCat(call.endpoint, " does not know this call; is it a Slipstream node?"));
  }
  error = WithMessage(error, absl::StrCat(call.endpoint, ": ", error.message()));
  // So gRPC tells of a stream that was reset.
  return absl::IsCancelled(error) || absl::IsInternal(error) ? InDoubt(error, call.effect) : error;
}

std::string TokenOf(const absl::Status& status) {
  return std::string(status.GetPayload(kTokenPayload).value_or(absl::Cord()));
}

bool IsUnfit(const absl::StatusOr<v1::StatusResponse>& status) {
  // Whatever else keeps a node from answering is for the next call to tell.
  if (!status.ok()) return base::ReasonOf(status.status()) == gossip::kReasonDiskHangs;
  return (status->has_conditions() && !status->conditions().ready()) ||
         status->epoch().role() == v1::MEMBER_ROLE_OUTSIDE ||
         status->epoch().phase() == v1::MEMBER_PHASE_STALE;
}

bool IsForAnotherNode(const absl::Status& status, Effect effect) {
  // An earlier version does not know the call.
  if (absl::IsUnimplemented(status)) return true;
  if (IsHarmless(effect) && (absl::IsUnavailable(status) || IsOfTransport(status))) return true;
  if (status.GetPayload(kWrittenPayload).has_value()) return false;
  const std::string reason = base::ReasonOf(status);
  // A node that is leaving refuses what comes before it looks at it.
  if (reason == base::kReasonDraining || IsRefusalOfConsistency(status)) return true;
  // A change of members may meet such trouble when it has begun.
  return effect != Effect::kChangeOfMembers && IsTroubleOfNode(reason);
}

}  // namespace slipstream::cli
