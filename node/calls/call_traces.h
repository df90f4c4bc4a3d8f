// CallTraces: the calls of a trace (W3C Trace Context) that failed or took long, kept until the log
// takes them. Who sees such a call in a trace finds by its id what the nodes say of it.
#ifndef SLIPSTREAM_NODE_CALLS_CALL_TRACES_H_
#define SLIPSTREAM_NODE_CALLS_CALL_TRACES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/calls/method.h"

namespace slipstream::node {

// The name of the metadata entry, and of the header of HTTP.
inline constexpr char kTraceparent[] = "traceparent";

// Returns the id of the trace, a part of `traceparent`; nothing unless that is well-formed.
absl::string_view TraceIdOf(absl::string_view traceparent);

// Returns `traceparent`, or nothing if it is malformed: such a call counts as one without.
std::string SoundTraceparent(absl::string_view traceparent);

// It has no message, as those may name keys.
struct TracedCall {
  std::string trace_id;
  Method method = Method::kGet;
  absl::StatusCode code = absl::StatusCode::kOk;
  std::string reason;
  absl::Duration duration;  // Zero where the time tells nothing: of a refusal, of a stream.
};

// Thread-safe.
class CallTraces {
 public:
  static constexpr absl::Duration kSlow = absl::Milliseconds(250);
  static constexpr size_t kKeptMax = 8;

  // Returns whether a call that ended so is worth a line. A key that is absent and a condition that
  // does not hold are answers like others.
  static bool IsNotable(absl::StatusCode code, absl::Duration duration);

  // Does nothing while kKeptMax calls wait: clients do not decide how long the log gets.
  void Add(TracedCall call) ABSL_LOCKS_EXCLUDED(mutex_);
  std::vector<TracedCall> Take() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  absl::Mutex mutex_;
  std::vector<TracedCall> calls_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_CALLS_CALL_TRACES_H_
