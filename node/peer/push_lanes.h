// PushLanes: the threads that serve the streams of pushes. Each has a completion queue of its own,
// so a push goes from gRPC to the disk and back without a hand-over to another thread.
//
// A lane may wait for the disk. Other calls of peers do not pass through it.
#ifndef SLIPSTREAM_NODE_PEER_PUSH_LANES_H_
#define SLIPSTREAM_NODE_PEER_PUSH_LANES_H_

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "grpcpp/completion_queue.h"
#include "grpcpp/server_builder.h"
#include "node/peer/incoming_pushes.h"
#include "node/rpc/serving.h"

namespace slipstream::node {

// Thread-safe.
class PushLanes {
 public:
  // Asks gRPC to bind the next call of PushStream to `pushes`, and to say so in `queue`.
  using Request =
      std::function<void(IncomingPushes& pushes, grpc::ServerCompletionQueue* queue, void* tag)>;

  // `serving` must outlive the lanes, and they the server that `builder` makes.
  PushLanes(const Serving* serving, grpc::ServerBuilder& builder);
  ~PushLanes() { Stop(); }
  PushLanes(const PushLanes&) = delete;
  PushLanes& operator=(const PushLanes&) = delete;

  // The service says how, before Start.
  void set_request(Request request) { request_ = std::move(request); }
  // Starts the threads, once the server runs.
  void Start();

  // While the disk hangs, a further thread stands in for the lanes, so that the gate refuses
  // pushes.
  void set_disk_hangs(bool hangs) ABSL_LOCKS_EXCLUDED(mutex_);

  // Ends the threads, once the server was shut down. May be called again.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  static constexpr size_t kLaneCount = 4;

  struct Lane {
    std::unique_ptr<grpc::ServerCompletionQueue> queue;
    std::unique_ptr<IncomingPushes> next;  // Waits for its call.
    LaneEvent arrived;
    std::thread thread;
  };

  void AwaitCall(Lane& lane) ABSL_LOCKS_EXCLUDED(mutex_);
  void OnArrived(Lane& lane, bool ok);
  void CountEnded() ABSL_LOCKS_EXCLUDED(mutex_);
  void StandIn() ABSL_LOCKS_EXCLUDED(mutex_);
  bool IsIdle() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) { return stream_count_ == 0; }
  bool IsStandInWanted() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    return disk_hangs_ || stopping_;
  }

  const Serving* const serving_;
  Request request_;
  std::array<Lane, kLaneCount> lanes_;
  std::thread stand_in_;

  absl::Mutex mutex_;
  size_t stream_count_ ABSL_GUARDED_BY(mutex_) = 0;  // With those that wait for their calls.
  bool disk_hangs_ ABSL_GUARDED_BY(mutex_) = false;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_PUSH_LANES_H_
