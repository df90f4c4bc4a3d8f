#include "cli/client/call_events.h"

#include "node/rpc/grpc_deadline.h"

namespace slipstream::cli {

CallEvents::~CallEvents() {
  queue_.Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (queue_.Next(&tag, &ok)) {
  }
}

CallEvents::Event CallEvents::Await() {
  Event event;
  const auto outcome = queue_.AsyncNext(&event.tag, &event.ok, node::DeadlineAfter(timeout_));
  if (outcome == grpc::CompletionQueue::TIMEOUT) {
    timed_out_ = true;
    context_.TryCancel();
    queue_.Next(&event.tag, &event.ok);
  }
  return event;
}

}  // namespace slipstream::cli
