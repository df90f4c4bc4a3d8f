// CallEvents: the events of one streaming call to a node, none of which is waited for too long.
#ifndef SLIPSTREAM_CLI_CLIENT_CALL_EVENTS_H_
#define SLIPSTREAM_CLI_CLIENT_CALL_EVENTS_H_

#include <grpcpp/grpcpp.h>

#include "absl/time/time.h"

namespace slipstream::cli {

// When the server is silent for longer than the timeout, the call is cancelled, which lets its
// pending operations fail. Not thread-safe.
class CallEvents {
 public:
  struct Event {
    void* tag = nullptr;
    bool ok = false;
  };

  // `context` is the call's, and must outlive this object.
  CallEvents(grpc::ClientContext& context, absl::Duration timeout)
      : context_(context), timeout_(timeout) {}
  // Takes what is left; no operation may be pending.
  ~CallEvents();
  CallEvents(const CallEvents&) = delete;
  CallEvents& operator=(const CallEvents&) = delete;

  grpc::CompletionQueue* queue() { return &queue_; }
  bool timed_out() const { return timed_out_; }
  void Cancel() { context_.TryCancel(); }

  // Waits for an operation, one of which must be pending.
  Event Await();

 private:
  grpc::ClientContext& context_;
  absl::Duration timeout_;
  grpc::CompletionQueue queue_;
  bool timed_out_ = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_CALL_EVENTS_H_
