#include "node/peer/peer_connection.h"

#include <utility>

#include "grpcpp/security/credentials.h"
#include "grpcpp/support/channel_arguments.h"
#include "node/sockets/channel.h"

namespace slipstream::node {
namespace {

// Three round trips of the longest link, and one for a packet that is lost.
constexpr absl::Duration kConnectTimeout = absl::Seconds(8);
constexpr absl::Duration kKeepaliveTime = absl::Seconds(10);
constexpr absl::Duration kKeepaliveTimeout = absl::Seconds(10);

int Milliseconds(absl::Duration duration) {
  return static_cast<int>(absl::ToInt64Milliseconds(duration));
}

grpc::ChannelArguments PeerChannelArguments() {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, Milliseconds(kPeerBackoffMin));
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, Milliseconds(kPeerBackoffMax));
  // How long one attempt to connect may take, its name notwithstanding.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, Milliseconds(kConnectTimeout));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, Milliseconds(kKeepaliveTime));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, Milliseconds(kKeepaliveTimeout));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // With no policy for it, gRPC repeats only a call that the peer has never seen: one that met a
  // connection as it reached its greatest age. For that it must keep the request.
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 1);
  arguments.SetInt(GRPC_ARG_PER_RPC_RETRY_BUFFER_SIZE, kPeerMessageBytesMax);
  arguments.SetMaxReceiveMessageSize(kPeerReceiveBytesMax);
  return arguments;
}

}  // namespace

PeerConnection::PeerConnection(const std::string& endpoint, std::shared_ptr<PeerSecurity> tls)
    : security(std::move(tls)),
      channel(MakeChannel(
          {.endpoint = endpoint},
          security == nullptr ? grpc::InsecureChannelCredentials() : security->credentials(),
          PeerChannelArguments())),
      stub(v1::PeerService::NewStub(channel)) {}

}  // namespace slipstream::node
