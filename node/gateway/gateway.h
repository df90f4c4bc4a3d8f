// Gateway: answers HTTP by calling the node's own gRPC services, within the process. So roles,
// limits, durability and metrics are those of gRPC, and stand in one place.
#ifndef SLIPSTREAM_NODE_GATEWAY_GATEWAY_H_
#define SLIPSTREAM_NODE_GATEWAY_GATEWAY_H_

#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "gossip/condition.h"
#include "node/http/http_message.h"
#include "node/threads/call_gate.h"
#include "node/threads/worker_pool.h"

namespace grpc {
class Channel;
}  // namespace grpc

namespace slipstream::node {

class Dialect;
struct Serving;

// Thread-safe, but for Stop.
class Gateway {
 public:
  static constexpr CallLimits kKeyCalls = {.calls_max = 112, .bytes_max = 128 << 20};
  static constexpr CallLimits kAdminCalls = {.calls_max = 16, .bytes_max = 16 << 20};

  // Returns whether `request` is for a gateway to answer.
  static bool Covers(const HttpRequest& request);

  // Makes its calls on `channel` from now on; until then the node is said to be starting. `serving`
  // is what answers there, and must live until Detach has returned.
  void Attach(std::shared_ptr<grpc::Channel> channel, const Serving* serving)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // Answers a request that it covers: a refusal at once, all else from another thread.
  void Answer(HttpRequest request, const HttpReply& reply);

  // From now on the node is said to be leaving. Calls that have begun go on, and no other begins.
  void Detach() ABSL_LOCKS_EXCLUDED(mutex_);
  // Takes no more requests, and waits until those that it has taken are answered.
  void Stop();

 private:
  // Keys and operators have one each, so that clients cannot keep operators out.
  struct Lane {
    CallGate gate;
    WorkerPool workers;  // Each waits for one call.
  };

  absl::Status Submit(const Dialect& dialect, HttpRequest request, const HttpReply& reply);
  absl::Status CheckDuty(gossip::Duty duty) ABSL_LOCKS_EXCLUDED(mutex_);
  // Makes the call that `request` stands for, and waits for its end. `came_at` is of the steady
  // clock.
  absl::StatusOr<HttpResponse> Forward(const Dialect& dialect, const HttpRequest& request,
                                       absl::Duration came_at) ABSL_LOCKS_EXCLUDED(mutex_);

  absl::Mutex mutex_;  // Shared while a call begins: gRPC crashes if the server has gone by then.
  absl::Status attached_ ABSL_GUARDED_BY(mutex_) =
      absl::UnavailableError("the node is starting: it reads its log");
  std::shared_ptr<grpc::Channel> channel_ ABSL_GUARDED_BY(mutex_);
  const Serving* serving_ ABSL_GUARDED_BY(mutex_) = nullptr;
  Lane keys_{CallGate(kKeyCalls), WorkerPool({.thread_count = 16})};
  Lane admin_{CallGate(kAdminCalls), WorkerPool({.thread_count = 4})};
};

// OK unless `request` came by TLS without a certificate that counts: then UNAUTHENTICATED
// (ACCESS_DENIED), with the mend.
absl::Status CheckCertificate(const HttpRequest& request);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_GATEWAY_GATEWAY_H_
