// PushStreams: carries pushes on one gRPC stream for each peer, where a push costs both nodes less
// than a call of its own. The other end: incoming_pushes.h.
//
// A stream lasts for as long as pushes come, up to kPushStreamTime, so that none clings to an old
// connection. gRPC has no deadline for a single message: a thread cancels a stream whose oldest
// push is overdue.
#ifndef SLIPSTREAM_NODE_PEER_PUSH_STREAMS_H_
#define SLIPSTREAM_NODE_PEER_PUSH_STREAMS_H_

#include <cstddef>
#include <memory>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "grpcpp/support/byte_buffer.h"
#include "grpcpp/support/slice.h"
#include "node/messages/peer_messages.h"
#include "node/peer/peer_connection.h"
#include "node/threads/steady_condition.h"

namespace slipstream::node {

inline constexpr absl::Duration kPushStreamTime = absl::Minutes(1);
inline constexpr absl::Duration kPushStreamIdleTime = absl::Seconds(2);
inline constexpr absl::Duration kPushWatchPeriod = absl::Milliseconds(250);

// Thread-safe.
class PushStreams {
 public:
  struct Push {
    grpc::Slice request;  // An encoded PushRecordsRequest.
    PeerCaller caller;
    absl::Duration timeout;  // It may be exceeded by kPushWatchPeriod.
    // Runs once, on any thread: with the response, or with the error that has ended the stream.
    absl::AnyInvocable<void(absl::StatusOr<grpc::ByteBuffer>)> done;
  };

  PushStreams() : watcher_([this] { Watch(); }) {}
  ~PushStreams() { Stop(); }

  // Sends `push` to `endpoint`, where `connection` leads.
  void Send(const std::string& endpoint, const std::shared_ptr<PeerConnection>& connection,
            Push push) ABSL_LOCKS_EXCLUDED(mutex_);

  // Cancels the streams to all endpoints that are not wanted.
  void Keep(absl::FunctionRef<bool(const std::string&)> is_wanted) ABSL_LOCKS_EXCLUDED(mutex_);

  // Cancels all streams and waits for their pushes to end; later ones are CANCELLED. Not from two
  // threads at once.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  class Outgoing;

  // Takes `push` over, unless it returns an error.
  absl::Status TrySend(const std::string& endpoint,
                       const std::shared_ptr<PeerConnection>& connection, Push& push)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Fails the pushes that `stream` has left, and destroys it.
  void Remove(Outgoing* stream, const absl::Status& error) ABSL_LOCKS_EXCLUDED(mutex_);
  void Watch() ABSL_LOCKS_EXCLUDED(mutex_);
  bool HasWatchWork() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    return stopping_ || !streams_.empty();
  }
  bool IsIdle() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    return streams_.empty() && ending_count_ == 0;
  }

  absl::Mutex mutex_;  // Taken before that of a stream.
  // The newest stream to each endpoint, until gRPC is done with it.
  absl::flat_hash_map<std::string, Outgoing*> newest_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_set<Outgoing*> streams_ ABSL_GUARDED_BY(mutex_);
  size_t ending_count_ ABSL_GUARDED_BY(mutex_) = 0;  // Streams that are being destroyed.
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  SteadyCondition changed_;  // Of what HasWatchWork looks at.
  std::thread watcher_;      // Made by the constructor, joined by Stop.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_PUSH_STREAMS_H_
