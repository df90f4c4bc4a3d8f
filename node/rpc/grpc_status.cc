#include "node/rpc/grpc_status.h"

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "node/rpc/connection_cause.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

// gRPC's clients wait for so long before they try again, where they are told to try again at all.
constexpr char kRetryMetadata[] = "grpc-retry-pushback-ms";
constexpr int64_t kRetryDelayMsMin = 100;

// Returns a delay that differs from call to call, so that clients do not come back all at once.
int64_t RetryDelayMs() {
  return kRetryDelayMsMin + absl::ToInt64Microseconds(SteadyNow()) % kRetryDelayMsMin;
}

// Returns the message of a call that has ended without a reason, as those do that gRPC ends itself.
std::string InPlainWords(const grpc::Status& status) {
  const std::string message = status.error_message();
  const bool is_unanswered =
      status.error_code() == grpc::UNAVAILABLE || status.error_code() == grpc::DEADLINE_EXCEEDED;
  const bool is_grpcs = FindKnownCause(message).has_value() || IsFailedAttempt(message);
  if (!is_unanswered || !is_grpcs) return message;
  // One clause, as slipctl shows only the last clause of a member's error.
  return absl::StrReplaceAll(CauseOf(message), {{": ", "; "}});
}

}  // namespace

grpc::Status ToGrpcStatus(const absl::Status& status, grpc::ServerContextBase* context) {
  if (status.ok()) return grpc::Status::OK;
  const std::string reason = base::ReasonOf(status);
  if (!reason.empty()) context->AddTrailingMetadata(kReasonMetadata, reason);
  if (reason == base::kReasonTooBusy) {
    context->AddTrailingMetadata(kRetryMetadata, absl::StrCat(RetryDelayMs()));
  }
  // Both enumerate google.rpc.Code.
  return grpc::Status(static_cast<grpc::StatusCode>(status.raw_code()),
                      std::string(status.message()));
}

absl::Status FromGrpcStatus(const grpc::Status& status, const grpc::ClientContext& context) {
  if (status.ok()) return absl::OkStatus();
  const auto code = static_cast<absl::StatusCode>(status.error_code());
  const auto& metadata = context.GetServerTrailingMetadata();
  const auto reason = metadata.find(kReasonMetadata);
  if (reason == metadata.end()) return absl::Status(code, InPlainWords(status));
  return base::WithReason(absl::Status(code, status.error_message()),
                          absl::string_view(reason->second.data(), reason->second.size()));
}

}  // namespace slipstream::node
