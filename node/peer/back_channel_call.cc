#include "node/peer/back_channel_call.h"

#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/calls/method.h"
#include "node/calls/served_call.h"
#include "node/peer/peer_bytes.h"
#include "node/rpc/caller_metadata.h"
#include "node/service/serial_call.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire.h"

namespace slipstream::node {
namespace {

absl::optional<size_t> FindKind(absl::string_view method_name) {
  for (size_t kind = 0; kind < kPeerMessageKinds; ++kind) {
    if (TraitsOf(MethodOfKind(kind)).name == method_name) return kind;
  }
  return absl::nullopt;
}

void SetAnswerError(const absl::Status& status, BackAnswer& answer) {
  answer.clear_response();
  answer.set_code(status.raw_code());
  answer.set_message(std::string(status.message()));
  answer.set_reason(base::ReasonOf(status));
}

// A call from the gate to its answer. Destroys itself then. Thread-compatible.
class IncomingCall {
 public:
  IncomingCall(const Serving* serving, size_t kind, BackCall call, std::string source,
               absl::AnyInvocable<void(ServedBackCall)> done)
      : serving_(*serving),
        kind_(kind),
        call_(std::move(call)),
        source_(std::move(source)),
        done_(std::move(done)) {
    served_.answer.set_call_id(call_.call_id());
  }

  void Start() {
    absl::Status status = counted_.Enter(*serving_.gate, call_.SpaceUsedLong());
    served_.ticket = std::move(counted_.ticket());  // It is held until the answer has left.
    if (status.ok()) status = serving_.WorkersFor(MethodOfKind(kind_)).Submit([this] { Run(); });
    if (!status.ok()) Finish(status);
  }

 private:
  void Run() {
    if (const absl::Status status = Serve(); !status.ok()) Finish(status);
  }

  // Sees to it that the call ends, unless it returns an error.
  absl::Status Serve() {
    PeerCaller caller{.node_id = call_.node_id(), .cluster_name = call_.cluster_name()};
    SLIP_ASSIGN_OR_RETURN(caller.scope, ScopeFromText(call_.scope()));
    SLIP_ASSIGN_OR_RETURN(PeerRequest request, DecodeRequest(kind_, call_.request()));
    if (auto* const forward = std::get_if<ForwardRequest>(&request)) {
      ServeForward(*serving_.service, std::move(*forward), caller,
                   [this](ForwardResponse response) {
                     served_.answer.set_response(EncodeResponse(std::move(response)));
                     Finish(absl::OkStatus());
                   });
      return absl::OkStatus();
    }
    if (auto* const exchange = std::get_if<ExchangeRootsRequest>(&request)) {
      exchange->sender_endpoint =
          EndpointOf({.said = exchange->sender_endpoint, .source = source_});
    }
    storage::Lsn lsn = 0;
    SLIP_ASSIGN_OR_RETURN(
        const PeerResponse response,
        serving_.Answer(std::move(request), caller, call_.request().size(), &lsn));
    served_.answer.set_response(EncodeResponse(response));
    SLIP_RETURN_IF_ERROR(served_.ticket.AddBytes(served_.answer.response().size()));
    serving_.commits->RunWhenDurable(
        lsn, [this](const absl::Status& status) { Finish(status); }, CommitQueue::OnHang::kRefuse);
    return absl::OkStatus();
  }

  void Finish(const absl::Status& status) {
    const auto traceparent = [this]() -> absl::string_view { return call_.traceparent(); };
    const absl::Status told = counted_.Conclude(status, Timing::kLatency, traceparent);
    if (!told.ok()) SetAnswerError(told, served_.answer);
    done_(std::move(served_));
    delete this;
  }

  const Serving& serving_;
  const size_t kind_;
  const BackCall call_;
  const std::string source_;
  ServedCall counted_{serving_.records, MethodOfKind(kind_)};
  absl::AnyInvocable<void(ServedBackCall)> done_;
  ServedBackCall served_;
};

}  // namespace

BackCall ToBackCall(const PeerCall& call, const PeerCaller& self) {
  BackCall message;
  message.set_method(std::string(TraitsOf(MethodOfKind(call.request.index())).name));
  message.set_request(EncodeRequest(call.request));
  message.set_node_id(self.node_id);
  message.set_cluster_name(self.cluster_name);
  message.set_scope(ScopeToText(call.scope));
  if (const auto* const exchange = std::get_if<ExchangeRootsRequest>(&call.request)) {
    message.set_traceparent(exchange->traceparent);
  }
  return message;
}

absl::StatusOr<PeerResponse> FromBackAnswer(size_t kind, const BackAnswer& answer) {
  if (answer.code() == 0) return DecodeResponse(kind, answer.response());
  const absl::Status status(static_cast<absl::StatusCode>(answer.code()), answer.message());
  return answer.reason().empty() ? status : base::WithReason(status, answer.reason());
}

void ServeBackCall(const Serving* serving, BackCall call, std::string source,
                   absl::AnyInvocable<void(ServedBackCall)> done) {
  if (const absl::optional<size_t> kind = FindKind(call.method())) {
    auto* const incoming =
        new IncomingCall(serving, *kind, std::move(call), std::move(source), std::move(done));
    return incoming->Start();
  }
  ServedBackCall refused;
  refused.answer.set_call_id(call.call_id());
  SetAnswerError(absl::UnimplementedError("it does not know the method"), refused.answer);
  done(std::move(refused));
}

}  // namespace slipstream::node
