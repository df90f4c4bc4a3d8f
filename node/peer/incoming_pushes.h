// How the pushes of a stream are served. Its other end: push_streams.h. Its thread: push_lanes.h.
#ifndef SLIPSTREAM_NODE_PEER_INCOMING_PUSHES_H_
#define SLIPSTREAM_NODE_PEER_INCOMING_PUSHES_H_

#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "grpcpp/server_context.h"
#include "grpcpp/support/async_stream.h"
#include "grpcpp/support/byte_buffer.h"
#include "grpcpp/support/server_callback.h"
#include "node/rpc/grpc_served_call.h"
#include "node/rpc/serving.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {

// The tag of an operation in a lane's completion queue. It is called with the operation's outcome.
using LaneEvent = std::function<void(bool ok)>;

// One call of PushStream. Each push is admitted and counted as a call of PushRecords. So an idle
// stream holds no place at the gate, and none outlives its caller's certificate.
//
// Thread-safe. The thread that learns of a push applies it, and mostly syncs and answers it too.
class IncomingPushes {
 public:
  using Stream = grpc::ServerAsyncReaderWriter<grpc::ByteBuffer, grpc::ByteBuffer>;

  // `serving` must outlive the stream. `on_end` is called once, after Start, and may destroy it.
  IncomingPushes(const Serving* serving, std::function<void(IncomingPushes*)> on_end);

  // For gRPC, which binds both to a call.
  grpc::ServerContext* context() { return &context_; }
  Stream* stream() { return &stream_; }
  // Serves that call.
  void Start() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Push {
    absl::Duration began_at = SteadyNow();
    CallGate::Ticket ticket;
    grpc::ByteBuffer message;              // The request, and then its response.
    absl::optional<absl::Status> outcome;  // Until it is set, another thread owns the fields above.
  };

  void OnRead(bool ok) ABSL_LOCKS_EXCLUDED(mutex_);
  void OnWritten(bool ok) ABSL_LOCKS_EXCLUDED(mutex_);
  void OnFinished() ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Status Admit(Push& push);
  void Apply(Push& push) ABSL_LOCKS_EXCLUDED(mutex_);
  void Conclude(Push& push, const absl::Status& status) ABSL_LOCKS_EXCLUDED(mutex_);
  void AdvanceAndUnlock() ABSL_UNLOCK_FUNCTION(mutex_);

  const Serving& serving_;
  const std::function<void(IncomingPushes*)> on_end_;
  LaneEvent read_ = [this](bool ok) { OnRead(ok); };
  LaneEvent written_ = [this](bool ok) { OnWritten(ok); };
  LaneEvent finished_ = [this](bool) { OnFinished(); };
  grpc::ServerContext context_;
  Stream stream_{&context_};
  // These three are constant after Start.
  absl::optional<GrpcServedCall> call_;
  absl::StatusOr<PeerCaller> caller_;
  bool is_refused_ = false;
  grpc::ByteBuffer request_;  // Of gRPC while `is_reading_`.
  std::atomic<bool> syncs_quickly_ = true;

  absl::Mutex mutex_;
  std::deque<Push> pushes_ ABSL_GUARDED_BY(mutex_);  // Until their responses have left.
  // One push at a time, so that no response has a mark that covers a later push.
  bool is_applying_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);  // Not OK: nothing is answered any more.
  bool is_reading_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_writing_ ABSL_GUARDED_BY(mutex_) = false;
  bool reads_no_more_ ABSL_GUARDED_BY(mutex_) = false;
  enum class Finish { kNotStarted, kStarted, kDone };
  Finish finish_ ABSL_GUARDED_BY(mutex_) = Finish::kNotStarted;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_INCOMING_PUSHES_H_
