#include "node/threads/callback_threads.h"

#include <pthread.h>

#include "absl/base/call_once.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "grpcpp/generic/generic_stub.h"
#include "grpcpp/grpcpp.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kWakingPeriod = absl::Milliseconds(800);

// Makes a call that ends on one of the threads. Its channel takes a share in them with the first
// call, and is never destroyed. As it has no credentials, calls fail at once, and open no socket.
void CallNobody() {
  static auto* const stub = new grpc::GenericStub(grpc::CreateChannel("", /*creds=*/nullptr));
  grpc::ClientContext context;
  const grpc::ByteBuffer request(/*slices=*/nullptr, 0);
  grpc::ByteBuffer response;
  absl::Notification ended;
  stub->UnaryCall(&context, "/none", grpc::StubOptions(), &request, &response,
                  [&ended](const grpc::Status&) { ended.Notify(); });
  ended.WaitForNotification();
}

bool IsCallbackThread() {
  char name[16] = {};
  return pthread_getname_np(pthread_self(), name, sizeof(name)) == 0 &&
         absl::string_view(name) == "nexting_thread";
}

}  // namespace

void KeepCallbackThreads() {
  static absl::once_flag once;
  absl::call_once(once, CallNobody);
}

void MarkIfCallbackThread() {
  thread_local const bool is_one = IsCallbackThread();
  if (is_one) {
    thread_local const storage::SharedThread shared("gRPC");
  }
}

CallbackWaker::CallbackWaker() : thread_([this] { Run(); }) {}

CallbackWaker::~CallbackWaker() {
  {
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    stopped_.Notify();
  }
  thread_.join();
}

void CallbackWaker::Run() {
  while (true) {
    CallNobody();
    absl::MutexLock lock(&mutex_);
    if (stopped_.Await(&mutex_, absl::Condition(&stopping_), kWakingPeriod)) return;
  }
}

}  // namespace slipstream::node
