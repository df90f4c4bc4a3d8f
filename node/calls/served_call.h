// ServedCall authorizes the caller of a gRPC call, takes a place in a gate, and counts and logs the
// call's end. HTTP requests for keys pass through it too, as the gateway turns them into gRPC
// calls. The Redis port makes no ServedCall: it checks and counts its commands itself.
#ifndef SLIPSTREAM_NODE_CALLS_SERVED_CALL_H_
#define SLIPSTREAM_NODE_CALLS_SERVED_CALL_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "node/calls/access_log.h"
#include "node/calls/call_metrics.h"
#include "node/calls/call_traces.h"
#include "node/calls/method.h"
#include "node/threads/call_gate.h"
#include "node/threads/real_clock.h"
#include "node/tls/identity.h"

namespace slipstream::node {

// Where calls are recorded. Thread-safe.
struct CallRecords {
  CallMetrics metrics;
  CallTraces traces;
  AccessLog access_log;
};

// What the length of a call says about the node.
enum class Timing {
  kLatency,   // It has one answer: a slow one is traced.
  kDuration,  // It is a stream that ends when its work is done.
  kNone,      // It is a stream that stays open.
};

// Thread-compatible.
class ServedCall {
 public:
  // `records` must outlive the call.
  ServedCall(CallRecords* records, Method method) : records_(*records), method_(method) {}

  // Says who calls; without this the call may do everything. PERMISSION_DENIED (ACCESS_DENIED) if
  // the method is beyond the caller's role, or closed to a limited caller.
  absl::Status Authorize(Identity caller);
  // Takes a place in `gate`, and room for `request_bytes`. Errors as those of CallGate.
  absl::Status Enter(CallGate& gate, size_t request_bytes = 0);

  Method method() const { return method_; }
  // Empty without certificates.
  const std::string& caller_name() const { return caller_.name; }
  Role role() const { return caller_.role; }
  const Grants& grants() const { return caller_.grants; }
  CallGate::Ticket& ticket() { return ticket_; }
  // Says that the call holds several operations, for the metrics.
  void set_operation_count(uint64_t count) { operation_count_ = count; }

  // Has the log name the caller, who is about to do something far-reaching.
  void LogAction() const { records_.access_log.AddAction(LogEntry()); }

  // Records that the call ends with `status`, and returns what the caller is to be told.
  // `traceparent` is asked only of a call that has failed or was slow.
  absl::Status Conclude(const absl::Status& status, Timing timing,
                        absl::FunctionRef<absl::string_view()> traceparent) const;

 private:
  AccessLog::Entry LogEntry() const;

  CallRecords& records_;
  const Method method_;
  const absl::Duration began_at_ = SteadyNow();
  Identity caller_;  // Without a name until it is authorized.
  CallGate::Ticket ticket_;
  bool has_entered_ = false;
  uint64_t operation_count_ = 1;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_CALLS_SERVED_CALL_H_
