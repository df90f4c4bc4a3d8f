#include "node/calls/served_call.h"

#include <string>
#include <utility>

#include "base/error_reason.h"
#include "base/status_macros.h"

namespace slipstream::node {

absl::Status ServedCall::Authorize(Identity caller) {
  caller_ = std::move(caller);
  const MethodTraits& traits = TraitsOf(method_);
  SLIP_RETURN_IF_ERROR(CheckAccess(caller_, traits.access));
  return traits.limited == Limited::kClosed ? CheckUnlimited(caller_) : absl::OkStatus();
}

absl::Status ServedCall::Enter(CallGate& gate, size_t request_bytes) {
  SLIP_ASSIGN_OR_RETURN(CallGate::Ticket ticket, gate.Enter());
  SLIP_RETURN_IF_ERROR(ticket.AddBytes(request_bytes));
  ticket_ = std::move(ticket);
  has_entered_ = true;
  return absl::OkStatus();
}

absl::Status ServedCall::Conclude(const absl::Status& status, Timing timing,
                                  absl::FunctionRef<absl::string_view()> traceparent) const {
  absl::Duration latency;
  if (has_entered_ && timing != Timing::kNone) {
    const absl::Duration duration = SteadyNow() - began_at_;
    records_.metrics.Add(
        method_,
        {.code = status.code(), .duration = duration, .operation_count = operation_count_});
    if (timing == Timing::kLatency) latency = duration;
  } else {
    records_.metrics.AddUntimed(method_, status.code());
  }
  if (CallTraces::IsNotable(status.code(), latency)) {
    if (const absl::string_view trace_id = TraceIdOf(traceparent()); !trace_id.empty()) {
      records_.traces.Add({.trace_id = std::string(trace_id),
                           .method = method_,
                           .code = status.code(),
                           .reason = base::ReasonOf(status),
                           .duration = latency});
    }
  }
  if (absl::IsPermissionDenied(status) && base::ReasonOf(status) == base::kReasonAccessDenied) {
    records_.access_log.AddRefusal(LogEntry());
  }
  return grants().Conceal(status);
}

AccessLog::Entry ServedCall::LogEntry() const {
  return {.client = caller_.name.empty() ? "a client without a certificate" : InWords(caller_),
          .call = std::string(TraitsOf(method_).name)};
}

}  // namespace slipstream::node
