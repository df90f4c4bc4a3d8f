// No test of this file starts a server, which would keep the threads by itself.
#include "node/threads/callback_threads.h"

#include <unistd.h>

#include <cstddef>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/notification.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "node/peer/peer_client.h"
#include "node/sockets/endpoint.h"
#include "node/sockets/listen_sockets.h"
#include "node/testing/test_server.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

// So it is when a node stops: its server has ended, and its peers are going too.
TEST(CallbackThreadsTest, OutliveTheLastChannelThatEndsOnOneOfThem) {
  // It takes connections and says nothing.
  Endpoint mute{.host = "127.0.0.1"};
  ASSERT_OK_AND_ASSIGN(const std::vector<SocketAddress> addresses, Resolve(mute));
  ASSERT_OK_AND_ASSIGN(const ListenSockets sockets, ListenSockets::Open(mute, addresses));
  mute.port = sockets.port();
  constexpr size_t kThreadsMax = 16;  // So many gRPC starts on the largest machine.
  std::set<pid_t> thread_ids;
  for (size_t round = 0; round <= kThreadsMax; ++round) {
    absl::Notification removed;
    PeerClient client(PeerCaller{}, /*security=*/nullptr);
    client.SetContacts({{.endpoint = ToString(mute)}});
    client.Call(
        {.endpoint = ToString(mute), .request = ExchangeRootsRequest(), .timeout = kTestTimeout},
        [&](absl::StatusOr<PeerResponse> response, const WireBytes&) {
          EXPECT_EQ(response.status().code(), absl::StatusCode::kCancelled);
          thread_ids.insert(gettid());
          MarkIfCallbackThread();
          EXPECT_TRUE(storage::SharedThread::IsOn()) << "gRPC has renamed its threads";
          removed.WaitForNotification();
        });
    client.SetContacts({});
    removed.Notify();  // Only the call holds the channel now.
  }
  // The use of the freed queue seldom aborts, but it always comes with new threads.
  EXPECT_LE(thread_ids.size(), kThreadsMax);
}

}  // namespace
}  // namespace slipstream::node
