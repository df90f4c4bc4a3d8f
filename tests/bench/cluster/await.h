// Waiting for what other processes tell only when they are asked.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_AWAIT_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_AWAIT_H_

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "grpcpp/grpcpp.h"

namespace slipstream::bench {

// Asks until `is_so`: each millisecond at first, then after a fiftieth of the time that has passed.
// DEADLINE_EXCEEDED, naming `what`, after two minutes.
absl::Status Await(absl::string_view what, absl::FunctionRef<bool()> is_so);

// Leaves the processors to others for `duration`.
void StandBy(absl::Duration duration);

// Makes a unary call. The answer is empty if it fails, or takes over ten seconds.
template <typename Stub, typename Request, typename Response>
Response Ask(Stub& stub,
             grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&, Response*),
             const Request& request = {}) {
  grpc::ClientContext context;
  context.set_deadline(gpr_time_from_seconds(10, GPR_TIMESPAN));
  Response response;
  return (stub.*method)(&context, request, &response).ok() ? response : Response();
}

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_AWAIT_H_
