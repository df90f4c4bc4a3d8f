#include "node/rpc/peer_client.h"

#include <cstddef>
#include <memory>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "grpcpp/channel.h"
#include "grpcpp/client_context.h"
#include "grpcpp/create_channel.h"
#include "grpcpp/security/credentials.h"
#include "grpcpp/support/channel_arguments.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/grpc_deadline.h"
#include "node/rpc/grpc_status.h"
#include "node/service/call_traces.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire.h"
#include "slipstream/v1/peer.grpc.pb.h"
#include "slipstream/v1/peer.pb.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kBackoffMin = absl::Milliseconds(100);
constexpr absl::Duration kBackoffMax = absl::Seconds(1);
// Three round trips of the longest link, and one for a packet that is lost.
constexpr absl::Duration kConnectTimeout = absl::Seconds(8);
constexpr absl::Duration kLookUpTimeout = absl::Seconds(5);
constexpr absl::Duration kKeepaliveTime = absl::Seconds(10);
constexpr absl::Duration kKeepaliveTimeout = absl::Seconds(10);

int Milliseconds(absl::Duration duration) {
  return static_cast<int>(absl::ToInt64Milliseconds(duration));
}

grpc::ChannelArguments PeerChannelArguments() {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, Milliseconds(kBackoffMin));
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, Milliseconds(kBackoffMax));
  // How long one attempt to connect may take, its name notwithstanding.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, Milliseconds(kConnectTimeout));
  arguments.SetInt(GRPC_ARG_DNS_ARES_QUERY_TIMEOUT_MS, Milliseconds(kLookUpTimeout));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, Milliseconds(kKeepaliveTime));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, Milliseconds(kKeepaliveTimeout));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // A new channel is to make a new attempt. Else its calls wait out the backoff of the last one,
  // and a peer that refuses connections seems not to answer.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  // Nodes reach each other directly, whatever the environment says about proxies.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  // With no policy for it, gRPC repeats only a call that the peer has never seen: one that met a
  // connection as it reached its greatest age. For that it must keep the request.
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 1);
  arguments.SetInt(GRPC_ARG_PER_RPC_RETRY_BUFFER_SIZE, kPeerMessageBytesMax);
  arguments.SetMaxReceiveMessageSize(kPeerMessageBytesMax);
  return arguments;
}

// The methods by their request.
template <typename Request>
struct Method;

template <>
struct Method<v1::ExchangeRootsRequest> {
  using Response = v1::ExchangeRootsResponse;
  static void Start(auto* stub, auto... arguments) { stub->ExchangeRoots(std::move(arguments)...); }
};

template <>
struct Method<v1::ReconcileRequest> {
  using Response = v1::ReconcileResponse;
  static void Start(auto* stub, auto... arguments) { stub->Reconcile(std::move(arguments)...); }
};

template <>
struct Method<v1::FetchRecordsRequest> {
  using Response = v1::FetchRecordsResponse;
  static void Start(auto* stub, auto... arguments) { stub->FetchRecords(std::move(arguments)...); }
};

template <>
struct Method<v1::PushRecordsRequest> {
  using Response = v1::PushRecordsResponse;
  static void Start(auto* stub, auto... arguments) { stub->PushRecords(std::move(arguments)...); }
};

template <>
struct Method<v1::AskStandingRequest> {
  using Response = v1::AskStandingResponse;
  static void Start(auto* stub, auto... arguments) { stub->AskStanding(std::move(arguments)...); }
};

template <>
struct Method<v1::ListChangesRequest> {
  using Response = v1::ListChangesResponse;
  static void Start(auto* stub, auto... arguments) { stub->ListChanges(std::move(arguments)...); }
};

template <>
struct Method<v1::ReadVersionsRequest> {
  using Response = v1::ReadVersionsResponse;
  static void Start(auto* stub, auto... arguments) { stub->ReadVersions(std::move(arguments)...); }
};

}  // namespace

struct PeerClient::Connection {
  Connection(const std::string& endpoint, std::shared_ptr<PeerSecurity> tls)
      : security(std::move(tls)),
        channel(grpc::CreateCustomChannel(
            endpoint,
            security == nullptr ? grpc::InsecureChannelCredentials() : security->credentials(),
            PeerChannelArguments())),
        stub(v1::PeerService::NewStub(channel)) {}

  const std::shared_ptr<PeerSecurity> security;  // Null: nothing is encrypted.
  const std::shared_ptr<grpc::Channel> channel;
  const std::unique_ptr<v1::PeerService::Stub> stub;
};

class PeerClient::PendingCall {
 public:
  virtual ~PendingCall() = default;
  virtual void Send(v1::PeerService::Stub* stub) = 0;
  void Trace(const std::string& traceparent) { context_.AddMetadata(kTraceparent, traceparent); }
  void Cancel() { context_.TryCancel(); }

 protected:
  PendingCall(PeerClient* client, absl::Duration timeout, Reply reply)
      : client_(client), reply_(std::move(reply)) {
    context_.set_deadline(DeadlineAfter(timeout));
    AddCaller(client->self_, context_);
  }

  // Hands over the response and destroys the call.
  void End(absl::StatusOr<PeerResponse> response, const WireBytes& bytes) {
    client_->request_bytes_ += bytes.request;
    client_->response_bytes_ += bytes.response;
    reply_(std::move(response), bytes);
    client_->Remove(this);
  }

  PeerClient* const client_;
  grpc::ClientContext context_;
  Reply reply_;
};

namespace {

// A call of the method that takes `Request`.
template <typename Request>
class MethodCall final : public PeerClient::PendingCall {
 public:
  MethodCall(PeerClient* client, Request request, absl::Duration timeout,
             PeerTransport::Reply reply)
      : PendingCall(client, timeout, std::move(reply)), request_(std::move(request)) {}

  void Send(v1::PeerService::Stub* stub) override {
    Method<Request>::Start(stub->async(), &context_, &request_, &response_,
                           [this](const grpc::Status& status) { TakeAnswer(status); });
  }

 private:
  void TakeAnswer(const grpc::Status& status) {
    if (!status.ok()) {
      return End(FromGrpcStatus(status, context_), {.request = request_.ByteSizeLong()});
    }
    const WireBytes bytes{.request = request_.ByteSizeLong(), .response = response_.ByteSizeLong()};
    auto response = FromProto(std::move(response_));
    if (!response.ok()) return End(response.status(), bytes);
    End(PeerResponse(*std::move(response)), bytes);
  }

  const Request request_;
  typename Method<Request>::Response response_;
};

}  // namespace

PeerClient::PeerClient(const std::vector<std::string>& endpoints, PeerCaller self,
                       const TransportSecurity* security)
    : self_(std::move(self)), security_(security) {
  SetPeers(endpoints);
}

PeerClient::~PeerClient() { Stop(); }

void PeerClient::SetPeers(const std::vector<std::string>& endpoints) {
  // Channels are made and destroyed outside the lock. One that is never used connects to nothing.
  absl::flat_hash_map<std::string, Peer> peers;
  for (const std::string& endpoint : endpoints) {
    peers[endpoint].connection = std::make_shared<Connection>(endpoint, NewSecurity());
  }
  absl::MutexLock lock(&mutex_);
  for (auto& [endpoint, peer] : peers) {
    if (const auto stays = peers_.find(endpoint); stays != peers_.end()) {
      std::swap(peer, stays->second);
    }
  }
  peers_.swap(peers);
  for (const auto& [call, endpoint] : calls_) {
    if (!peers_.contains(endpoint)) call->Cancel();
  }
}

void PeerClient::Call(absl::string_view endpoint, PeerRequest request, absl::Duration timeout,
                      Reply reply) {
  const absl::StatusOr<std::shared_ptr<Connection>> connection = ConnectionTo(endpoint);
  if (!connection.ok()) return reply(connection.status(), WireBytes());
  const auto* const exchange = std::get_if<ExchangeRootsRequest>(&request);
  const std::string traceparent = exchange == nullptr ? "" : exchange->traceparent;
  PendingCall* const call = std::visit(
      [&](auto& value) -> PendingCall* {
        auto message = ToProto(std::move(value));
        return new MethodCall<decltype(message)>(this, std::move(message), timeout,
                                                 std::move(reply));
      },
      request);
  if (!traceparent.empty()) call->Trace(traceparent);
  {
    absl::MutexLock lock(&mutex_);
    calls_.emplace(call, endpoint);
    // It is sent even so: to be cancelled is the shortest way to its reply.
    if (stopping_ || !peers_.contains(endpoint)) call->Cancel();
  }
  call->Send((*connection)->stub.get());
}

absl::StatusOr<std::shared_ptr<PeerClient::Connection>> PeerClient::ConnectionTo(
    absl::string_view endpoint) {
  std::shared_ptr<Connection> connection;
  bool is_outdated = false;
  {
    absl::MutexLock lock(&mutex_);
    const auto found = peers_.find(endpoint);
    if (found == peers_.end()) return absl::UnavailableError("it is no longer among the peers");
    Peer& peer = found->second;
    if (peer.link == Link::kCut) return absl::UnavailableError("the link is cut");
    connection = peer.connection;
    const absl::Duration now = SteadyNow();
    is_outdated = connection->security != nullptr && connection->security->IsOutdated(WallNow());
    const bool has_failed =
        now >= peer.next_connection_at &&
        connection->channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_TRANSIENT_FAILURE;
    if (!is_outdated && !has_failed) return connection;
    peer.next_connection_at = now + kBackoffMin;
  }
  // Not under the lock: gRPC may run replies of other calls here, which take it.
  auto next = std::make_shared<Connection>(std::string(endpoint),
                                           is_outdated ? NewSecurity() : connection->security);
  next->channel->GetState(/*try_to_connect=*/true);
  if (is_outdated) connection = next;
  absl::MutexLock lock(&mutex_);
  if (const auto found = peers_.find(endpoint); found != peers_.end()) {
    found->second.connection.swap(next);
  }
  return connection;
}

void PeerClient::SetLink(absl::string_view endpoint, Link link) {
  absl::MutexLock lock(&mutex_);
  SLIP_CHECK(peers_.contains(endpoint));
  peers_[endpoint].link = link;
}

void PeerClient::Stop() {
  absl::MutexLock lock(&mutex_);
  stopping_ = true;
  for (const auto& [call, endpoint] : calls_) call->Cancel();
  mutex_.Await(absl::Condition(this, &PeerClient::IsIdle));
}

void PeerClient::Remove(PendingCall* call) {
  {
    absl::MutexLock lock(&mutex_);
    calls_.erase(call);
    ++ending_count_;
  }
  delete call;  // With its share in the channel, which must not outlive the client.
  absl::MutexLock lock(&mutex_);
  --ending_count_;
}

}  // namespace slipstream::node
