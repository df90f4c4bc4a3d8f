#include "node/rpc/callback_threads.h"

#include <memory>

#include "absl/synchronization/notification.h"
#include "grpcpp/channel.h"
#include "grpcpp/client_context.h"
#include "grpcpp/create_channel.h"
#include "grpcpp/generic/generic_stub.h"
#include "grpcpp/support/byte_buffer.h"

namespace slipstream::node {
namespace {

// Returns a channel that has a share in the threads, which it takes with its first call. As it has
// no credentials, that call fails at once, and opens no socket.
std::shared_ptr<grpc::Channel> MakeHolderOfThreads() {
  std::shared_ptr<grpc::Channel> channel = grpc::CreateChannel("", /*creds=*/nullptr);
  grpc::ClientContext context;
  const grpc::ByteBuffer request(/*slices=*/nullptr, 0);
  grpc::ByteBuffer response;
  absl::Notification ended;
  grpc::GenericStub(channel).UnaryCall(&context, "/none", grpc::StubOptions(), &request, &response,
                                       [&ended](const grpc::Status&) { ended.Notify(); });
  ended.WaitForNotification();
  return channel;
}

}  // namespace

void KeepCallbackThreads() {
  [[maybe_unused]] static const auto* const holder =
      new std::shared_ptr<grpc::Channel>(MakeHolderOfThreads());
}

}  // namespace slipstream::node
