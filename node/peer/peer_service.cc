#include "node/peer/peer_service.h"

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "grpcpp/support/byte_buffer.h"
#include "node/messages/peer_messages.h"
#include "node/peer/back_channels.h"
#include "node/peer/incoming_pushes.h"
#include "node/peer/peer_bytes.h"
#include "node/peer/push_lanes.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/unary_call.h"
#include "node/service/serial_call.h"
#include "node/wire/wire_checksum.h"
#include "slipstream/v1/peer.grpc.pb.h"

namespace slipstream::node {
namespace {

// The generated CallbackService, but that its messages come as bytes.
using Stubs = v1::PeerService;
using GossipMethods =
    Stubs::WithRawCallbackMethod_ExchangeRoots<Stubs::WithRawCallbackMethod_AskStanding<
        Stubs::WithCallbackMethod_BackChannel<Stubs::Service>>>;
using RepairMethods = Stubs::WithRawCallbackMethod_ListChanges<
    Stubs::WithRawCallbackMethod_Reconcile<Stubs::WithRawCallbackMethod_FetchRecords<
        Stubs::WithRawCallbackMethod_ReadVersions<GossipMethods>>>>;
using EpochMethods = Stubs::WithRawCallbackMethod_ChooseEpoch<
    Stubs::WithRawCallbackMethod_Forward<Stubs::WithRawCallbackMethod_Confirm<RepairMethods>>>;
using PushMethods =
    Stubs::WithRawCallbackMethod_PushRecords<Stubs::WithRawMethod_PushStream<EpochMethods>>;

// Thread-safe.
class PeerService final : public PushMethods {
 public:
  using Buffer = grpc::ByteBuffer;
  using Context = grpc::CallbackServerContext;
  using Reactor = grpc::ServerUnaryReactor;

  PeerService(const Serving* serving, BackChannels* back_channels, PushLanes* lanes,
              std::function<void(const absl::Status&)> on_refused)
      : serving_(*serving), back_channels_(*back_channels), on_refused_(std::move(on_refused)) {
    lanes->set_request([this](IncomingPushes& pushes, auto* queue, void* tag) {
      RequestPushStream(pushes.context(), pushes.stream(), queue, queue, tag);
    });
  }

  Reactor* ExchangeRoots(Context* context, const Buffer* request, Buffer* response) override {
    return Serve(KindOf<ExchangeRootsRequest>(), context, request, response);
  }
  Reactor* Reconcile(Context* context, const Buffer* request, Buffer* response) override {
    return Serve(KindOf<merkle::ReconcileRequest>(), context, request, response);
  }
  Reactor* FetchRecords(Context* context, const Buffer* request, Buffer* response) override {
    return Serve(KindOf<FetchRecordsRequest>(), context, request, response);
  }
  Reactor* PushRecords(Context* context, const Buffer* request, Buffer* response) override {
    return Serve(KindOf<PushRecordsRequest>(), context, request, response);
  }
  Reactor* AskStanding(Context* context, const Buffer* request, Buffer* response) override {
    return Serve(KindOf<AskStandingRequest>(), context, request, response);
  }
  Reactor* ListChanges(Context* context, const Buffer* request, Buffer* response) override {
    return Serve(KindOf<ListChangesRequest>(), context, request, response);
  }
  Reactor* ReadVersions(Context* context, const Buffer* request, Buffer* response) override {
    return Serve(KindOf<ReadVersionsRequest>(), context, request, response);
  }
  Reactor* ChooseEpoch(Context* context, const Buffer* request, Buffer* response) override {
    return Serve(KindOf<ChooseEpochRequest>(), context, request, response);
  }
  Reactor* Forward(Context* context, const Buffer* request, Buffer* response) override {
    return Serve(KindOf<ForwardRequest>(), context, request, response);
  }
  Reactor* Confirm(Context* context, const Buffer* request, Buffer* response) override {
    return Serve(KindOf<ConfirmRequest>(), context, request, response);
  }
  BackChannels::Reactor* BackChannel(Context* context) override {
    return back_channels_.Take(&serving_, context);
  }

 private:
  Reactor* Serve(size_t kind, Context* context, const Buffer* request, Buffer* response) {
    return StartSlowCall(serving_, context, MethodOfKind(kind), request->Length(),
                         [this, kind, context, request, response](UnaryCall* call) {
                           const absl::Status status =
                               Answer(kind, *context, *request, response, call);
                           if (status.ok()) return;
                           if (on_refused_ && status == OldPeerError()) on_refused_(status);
                           call->FinishWith(status);
                         });
  }

  // Sees to it that `call` ends, unless it returns an error.
  absl::Status Answer(size_t kind, Context& context, const Buffer& bytes, Buffer* response,
                      UnaryCall* call) {
    SLIP_ASSIGN_OR_RETURN(const PeerCaller caller, CallerOf(context));
    SLIP_ASSIGN_OR_RETURN(PeerRequest request, RequestOf(kind, bytes));
    if (auto* const forward = std::get_if<ForwardRequest>(&request)) {
      call->set_operation_count(forward->commands.size());
      // From here on it is not refused, which would tell the caller that no command has run.
      ServeForward(*serving_.service, std::move(*forward), caller,
                   [call, response](ForwardResponse answer) {
                     *response = BufferOf(std::move(answer));
                     call->FinishWith(absl::OkStatus());
                   });
      return absl::OkStatus();
    }
    if (auto* const exchange = std::get_if<ExchangeRootsRequest>(&request)) {
      exchange->sender_endpoint =
          EndpointOf({.said = exchange->sender_endpoint, .source = context.peer()});
    }
    storage::Lsn lsn = 0;
    SLIP_ASSIGN_OR_RETURN(const PeerResponse answer,
                          serving_.Answer(std::move(request), caller, bytes.Length(), &lsn));
    if (kind == KindOf<ExchangeRootsRequest>())
      serving_.connections->KeepRoomFor(EndpointOf({.source = context.peer()}));
    *response = BufferOf(answer);
    SLIP_RETURN_IF_ERROR(call->AddBytes(response->Length()));
    call->AnswerPeerWhenDurable(lsn);
    return absl::OkStatus();
  }

  const Serving& serving_;
  BackChannels& back_channels_;
  const std::function<void(const absl::Status&)> on_refused_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakePeerService(
    const Serving* serving, BackChannels* back_channels, PushLanes* lanes,
    std::function<void(const absl::Status&)> on_refused) {
  return std::make_unique<PeerService>(serving, back_channels, lanes, std::move(on_refused));
}

}  // namespace slipstream::node
