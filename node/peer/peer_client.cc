#include "node/peer/peer_client.h"

#include <cstddef>
#include <memory>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "gossip/contact.h"
#include "grpcpp/channel.h"
#include "grpcpp/client_context.h"
#include "grpcpp/generic/generic_stub.h"
#include "grpcpp/support/byte_buffer.h"
#include "node/calls/call_traces.h"
#include "node/calls/method.h"
#include "node/messages/peer_messages.h"
#include "node/peer/peer_bytes.h"
#include "node/replica/calls.h"
#include "node/replica/member_changer.h"
#include "node/replica/replica_types.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/connection_cause.h"
#include "node/rpc/grpc_deadline.h"
#include "node/rpc/grpc_status.h"
#include "node/threads/callback_threads.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire.h"
#include "slipstream/v1/peer.grpc.pb.h"

namespace slipstream::node {
namespace {

absl::Status NoContactError() { return absl::UnavailableError("it is no longer among the peers"); }

// Says so where that matters: a forwarded call may be made again only if it has not left.
absl::Status NotSent(const PeerCall& call, absl::Status error) {
  if (!std::holds_alternative<ForwardRequest>(call.request)) return error;
  return base::WithReason(std::move(error), kReasonNotSent);
}

PeerClient::Lane LaneOf(const PeerCall& call) {
  return std::holds_alternative<ExchangeRootsRequest>(call.request) ? PeerClient::Lane::kGossip
                                                                    : PeerClient::Lane::kMain;
}

// All of a call but its request.
struct Envelope {
  size_t kind = 0;  // Of the request, and so of the response.
  std::string endpoint;
  PeerClient::Lane lane = PeerClient::Lane::kMain;
  gpr_timespec deadline;
  absl::optional<Scope> scope;
  std::string traceparent;  // May be empty.
  bool may_be_repeated = false;
  PeerTransport::Reply reply;
};

Envelope EnvelopeOf(const PeerCall& call, PeerTransport::Reply reply) {
  const auto* const exchange = std::get_if<ExchangeRootsRequest>(&call.request);
  return {.kind = call.request.index(),
          .endpoint = call.endpoint,
          .lane = LaneOf(call),
          .deadline = DeadlineAfter(call.timeout),
          .scope = call.scope,
          .traceparent = exchange == nullptr ? "" : exchange->traceparent,
          .may_be_repeated = !std::holds_alternative<ForwardRequest>(call.request),
          .reply = std::move(reply)};
}

void ReplyWith(Envelope& envelope, size_t request_bytes, const grpc::ByteBuffer& response) {
  envelope.reply(ResponseOf(envelope.kind, response),
                 {.request = request_bytes, .response = response.Length()});
}

}  // namespace

// A unary call, whose request is encoded already.
class PeerClient::PendingCall {
 public:
  PendingCall(PeerClient* client, Envelope envelope, grpc::Slice encoded)
      : client_(client), envelope_(std::move(envelope)), encoded_(std::move(encoded)) {
    context_.set_deadline(envelope_.deadline);
    PeerCaller caller = client->self_;
    caller.scope = envelope_.scope;
    AddCaller(caller, context_);
    if (!envelope_.traceparent.empty()) context_.AddMetadata(kTraceparent, envelope_.traceparent);
  }

  void Send(const PeerConnection& connection) {
    grpc::GenericStub(connection.channel)
        .UnaryCall(&context_,
                   absl::StrCat("/", v1::PeerService::service_full_name(), "/",
                                TraitsOf(MethodOfKind(envelope_.kind)).name),
                   grpc::StubOptions(), &request_, &response_,
                   [this](const grpc::Status& status) { TakeAnswer(status); });
  }
  void Cancel() { context_.TryCancel(); }
  // Its endpoint is no longer a contact. The peer may only have got another address, and the
  // outcome of a forwarded call would be unknown, so that one goes on.
  void OnContactGone() {
    if (MethodOfKind(envelope_.kind) != Method::kForward) Cancel();
  }
  const std::string& endpoint() const { return envelope_.endpoint; }

 private:
  // Hands over the response, or repeats the call, and destroys this.
  void TakeAnswer(const grpc::Status& status) {
    if (status.ok()) {
      ReplyWith(envelope_, encoded_.size(), response_);
    } else {
      RepeatOrFail(FromGrpcStatus(status, context_), {.request = encoded_.size()});
    }
    client_->Remove(this);
  }

  // A lost connection does not show that the peer is gone. gRPC closes an old connection as soon as
  // it has written the last answer. If a ping of ours crosses that, the peer's kernel resets the
  // connection, and the answer may never be read. Where a connection breaks without notice, the
  // repeat may fail with it.
  void RepeatOrFail(const absl::Status& error, const WireBytes& bytes) {
    if (!envelope_.may_be_repeated || error != absl::UnavailableError(kCauseLost)) {
      return envelope_.reply(error, bytes);
    }
    const auto connection = client_->ConnectionTo(endpoint(), envelope_.lane);
    if (!connection.ok()) return envelope_.reply(connection.status(), bytes);
    envelope_.may_be_repeated = false;
    client_->Start(new PendingCall(client_, std::move(envelope_), encoded_), **connection);
  }

  PeerClient* const client_;
  Envelope envelope_;
  grpc::ClientContext context_;
  const grpc::Slice encoded_;
  const grpc::ByteBuffer request_{&encoded_, 1};
  grpc::ByteBuffer response_;
};

PeerClient::PeerClient(PeerCaller self, const TransportSecurity* security)
    : self_(std::move(self)), security_(security), back_channels_(self_), keeper_(self_, security) {
  KeepCallbackThreads();
}

PeerClient::~PeerClient() { Stop(); }

void PeerClient::SetContacts(const std::vector<gossip::Contact>& contacts) {
  // Channels are made and destroyed outside the lock. One that is never used connects to nothing.
  absl::flat_hash_map<std::string, Peer> peers;
  absl::flat_hash_set<gossip::NodeId> admitted;
  std::set<std::string> cannot_call;
  for (const gossip::Contact& contact : contacts) {
    Peer& peer = peers[contact.endpoint];
    peer.admitted = contact.admitted;
    admitted.insert(contact.admitted);
    if (contact.endpoint.starts_with(gossip::kNoAddress)) continue;
    if (contact.needs_back_channel) cannot_call.insert(contact.endpoint);
    if (AdmittedAt(contact.endpoint).ok()) continue;  // It keeps the connection that it has.
    peer.main.connection =
        std::make_shared<PeerConnection>(contact.endpoint, NewPeerSecurity(security_));
  }
  push_streams_.Keep([&peers](const std::string& endpoint) { return peers.contains(endpoint); });
  back_channels_.SetAdmitted(std::move(admitted));
  keeper_.SetEndpoints(std::move(cannot_call));
  absl::MutexLock lock(&mutex_);
  for (auto& [endpoint, peer] : peers) {
    if (const auto stays = peers_.find(endpoint); stays != peers_.end()) {
      std::swap(peer, stays->second);
      peer.admitted = stays->second.admitted;
    }
  }
  peers_.swap(peers);
  for (const auto& [call, endpoint] : calls_) {
    if (!peers_.contains(endpoint)) call->OnContactGone();
  }
}

void PeerClient::Call(PeerCall call, Reply reply) {
  const absl::StatusOr<gossip::NodeId> node = AdmittedAt(call.endpoint);
  if (!node.ok()) return reply(NotSent(call, node.status()), WireBytes());
  Reply count_and_reply = [this, reply = std::move(reply)](absl::StatusOr<PeerResponse> response,
                                                           const WireBytes& bytes) mutable {
    request_bytes_ += bytes.request;
    response_bytes_ += bytes.response;
    reply(std::move(response), bytes);
  };
  if (back_channels_.IsOpen(*node)) {
    back_channels_.Call(*node, call, std::move(count_and_reply));
  } else {
    Dial(std::move(call), std::move(count_and_reply));
  }
}

absl::StatusOr<gossip::NodeId> PeerClient::AdmittedAt(absl::string_view endpoint) {
  absl::MutexLock lock(&mutex_);
  if (stopping_) return absl::CancelledError("this node stops");
  const auto found = peers_.find(endpoint);
  if (found == peers_.end()) return NoContactError();
  if (cut_endpoints_.contains(endpoint)) return absl::UnavailableError("the link is cut");
  return found->second.admitted;
}

void PeerClient::Dial(PeerCall call, Reply reply) {
  absl::StatusOr<std::shared_ptr<PeerConnection>> connection =
      ConnectionTo(call.endpoint, LaneOf(call));
  if (!connection.ok()) return reply(NotSent(call, connection.status()), WireBytes());
  if (call.dials_anew) {
    connection = std::make_shared<PeerConnection>(call.endpoint, (*connection)->security);
    reply = Adopting(call.endpoint, *connection, std::move(reply));
  }
  const auto is_connected = [&connection] {
    return (*connection)->channel->GetState(/*try_to_connect=*/true) == GRPC_CHANNEL_READY;
  };
  // gRPC would not tell whether it has sent a call that fails.
  if (std::holds_alternative<ForwardRequest>(call.request) && !is_connected()) {
    return reply(NotSent(call, absl::UnavailableError("there is no connection to it")),
                 WireBytes());
  }
  if (call.is_bulk || (LaneOf(call) == Lane::kGossip && is_connected()))
    reply = Timed(call, std::move(reply));
  const auto* const push = std::get_if<PushRecordsRequest>(&call.request);
  // The push of a repair has a scope and a timeout of its own, and must not wait behind new writes.
  if (push != nullptr && push->stretch.through != 0)
    return Push(call, *connection, std::move(reply));
  const grpc::Slice request = SliceOf(EncodeRequest(call.request));
  Start(new PendingCall(this, EnvelopeOf(call, std::move(reply)), request), **connection);
}

PeerTransport::Reply PeerClient::Adopting(std::string endpoint,
                                          std::shared_ptr<PeerConnection> connection, Reply reply) {
  return [this, endpoint = std::move(endpoint), connection = std::move(connection),
          reply = std::move(reply)](absl::StatusOr<PeerResponse> response,
                                    const WireBytes& bytes) mutable {
    if (response.ok()) {
      absl::MutexLock lock(&mutex_);
      if (const auto found = peers_.find(endpoint); found != peers_.end())
        found->second.main.connection.swap(connection);
    }
    reply(std::move(response), bytes);
  };
}

PeerTransport::Reply PeerClient::Timed(PeerCall& call, Reply reply) {
  const absl::Duration began = SteadyNow();
  const absl::Duration usual = call.timeout;
  UseSpeed(call.endpoint, [&](LinkSpeed& speed) {
    call.timeout =
        call.is_bulk ? speed.BulkTimeout(usual, began) : speed.ExchangeTimeout(usual, began);
  });
  return [this, endpoint = call.endpoint, is_bulk = call.is_bulk, timeout = call.timeout, began,
          usual, reply = std::move(reply)](absl::StatusOr<PeerResponse> response,
                                           const WireBytes& bytes) mutable {
    const absl::Duration now = SteadyNow();
    if (absl::IsDeadlineExceeded(response.status())) {
      UseSpeed(endpoint, [&](LinkSpeed& speed) {
        is_bulk ? speed.NoteTimeout(timeout, now) : speed.NoteLateExchange(now);
      });
    } else if (response.ok() && (!is_bulk || now - began > usual)) {
      UseSpeed(endpoint, [&](LinkSpeed& speed) {
        is_bulk ? speed.NoteLateAnswer(now - began, now) : speed.NoteAnsweredExchange(now);
      });
    }
    reply(std::move(response), bytes);
  };
}

void PeerClient::UseSpeed(absl::string_view endpoint, absl::FunctionRef<void(LinkSpeed&)> use) {
  absl::MutexLock lock(&mutex_);
  if (const auto found = peers_.find(endpoint); found != peers_.end()) use(found->second.speed);
}

void PeerClient::Push(const PeerCall& call, const std::shared_ptr<PeerConnection>& connection,
                      Reply reply) {
  Envelope envelope = EnvelopeOf(call, std::move(reply));
  const grpc::Slice request = SliceOf(EncodeRequest(call.request));
  auto done = [this, request, envelope = std::move(envelope)](
                  const absl::StatusOr<grpc::ByteBuffer>& answer) mutable {
    if (answer.ok()) return ReplyWith(envelope, request.size(), *answer);
    const WireBytes bytes{.request = request.size()};
    if (answer.status() != absl::UnavailableError(kCauseLost))
      return envelope.reply(answer.status(), bytes);
    envelope.may_be_repeated = false;
    const auto next = ConnectionTo(envelope.endpoint, envelope.lane);
    if (!next.ok()) return envelope.reply(next.status(), bytes);
    Start(new PendingCall(this, std::move(envelope), request), **next);
  };
  PushStreams::Push push{
      .request = request, .caller = self_, .timeout = call.timeout, .done = std::move(done)};
  push.caller.scope = call.scope;
  push_streams_.Send(call.endpoint, connection, std::move(push));
}

void PeerClient::Start(PendingCall* call, const PeerConnection& connection) {
  {
    absl::MutexLock lock(&mutex_);
    calls_.emplace(call, call->endpoint());
    // It is sent even so: to be cancelled is the shortest way to its reply.
    if (stopping_) call->Cancel();
    if (!peers_.contains(call->endpoint())) call->OnContactGone();
  }
  call->Send(connection);
}

absl::StatusOr<std::shared_ptr<PeerConnection>> PeerClient::ConnectionTo(absl::string_view endpoint,
                                                                         Lane lane) {
  const auto line_of = [&lane](Peer& peer) -> Line& {
    return lane == Lane::kGossip ? peer.gossip : peer.main;
  };
  // Channels are made and destroyed outside the lock: gRPC may run replies of other calls there,
  // which take it.
  std::shared_ptr<PeerConnection> connection;
  std::shared_ptr<PeerConnection> needless;
  bool is_unusable = false;
  {
    absl::MutexLock lock(&mutex_);
    const auto found = peers_.find(endpoint);
    if (found == peers_.end()) return NoContactError();
    Peer& peer = found->second;
    if (peer.main.connection == nullptr) {
      return absl::UnavailableError("it has no address, and no back channel is open");
    }
    const absl::Duration now = SteadyNow();
    if (!peer.speed.IsSlow(now)) {
      needless.swap(peer.gossip.connection);
      lane = Lane::kMain;
    }
    Line& line = line_of(peer);
    connection = line.connection;
    is_unusable = connection == nullptr || connection->IsOutdated();
    const bool has_failed =
        !is_unusable && now >= line.next_connection_at &&
        connection->channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_TRANSIENT_FAILURE;
    if (!is_unusable && !has_failed) return connection;
    line.next_connection_at = now + kPeerBackoffMin;
  }
  auto next = std::make_shared<PeerConnection>(
      std::string(endpoint), is_unusable ? NewPeerSecurity(security_) : connection->security);
  next->channel->GetState(/*try_to_connect=*/true);
  if (is_unusable) connection = next;
  absl::MutexLock lock(&mutex_);
  if (const auto found = peers_.find(endpoint); found != peers_.end())
    line_of(found->second).connection.swap(next);
  return connection;
}

void PeerClient::SetLink(absl::string_view endpoint, Link link) {
  absl::MutexLock lock(&mutex_);
  if (link == Link::kCut) {
    cut_endpoints_.emplace(endpoint);
  } else {
    cut_endpoints_.erase(endpoint);
  }
}

void PeerClient::Stop() {
  {
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    for (const auto& [call, endpoint] : calls_) call->Cancel();
  }
  push_streams_.Stop();
  back_channels_.Stop();
  keeper_.Stop();
  absl::MutexLock lock(&mutex_, absl::Condition(this, &PeerClient::IsIdle));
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
