#include "node/peer/peer_service.h"

#include <cstddef>
#include <memory>
#include <type_traits>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "node/calls/method.h"
#include "node/messages/peer_messages.h"
#include "node/peer/back_channels.h"
#include "node/peer/incoming_pushes.h"
#include "node/peer/push_lanes.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/unary_call.h"
#include "node/service/serial_call.h"
#include "node/wire/wire.h"
#include "slipstream/v1/peer.grpc.pb.h"
#include "slipstream/v1/peer.pb.h"

namespace slipstream::node {
namespace {

// A larger request may be many times as large as objects, and is measured as those.
constexpr size_t kSmallRequestBytesMax = 4096;

// The generated CallbackService, but that a push comes as bytes.
using Stubs = v1::PeerService;
using GossipMethods = Stubs::WithCallbackMethod_ExchangeRoots<
    Stubs::WithCallbackMethod_AskStanding<Stubs::WithCallbackMethod_BackChannel<Stubs::Service>>>;
using RepairMethods = Stubs::WithCallbackMethod_ListChanges<Stubs::WithCallbackMethod_Reconcile<
    Stubs::WithCallbackMethod_FetchRecords<Stubs::WithCallbackMethod_ReadVersions<GossipMethods>>>>;
using EpochMethods = Stubs::WithCallbackMethod_ChooseEpoch<
    Stubs::WithCallbackMethod_Forward<Stubs::WithCallbackMethod_Confirm<RepairMethods>>>;
using PushMethods =
    Stubs::WithRawCallbackMethod_PushRecords<Stubs::WithRawMethod_PushStream<EpochMethods>>;

// Thread-safe.
class PeerService final : public PushMethods {
 public:
  PeerService(const Serving* serving, BackChannels* back_channels, PushLanes* lanes)
      : serving_(*serving), back_channels_(*back_channels) {
    lanes->set_request([this](IncomingPushes& pushes, auto* queue, void* tag) {
      RequestPushStream(pushes.context(), pushes.stream(), queue, queue, tag);
    });
  }

  grpc::ServerUnaryReactor* ExchangeRoots(grpc::CallbackServerContext* context,
                                          const v1::ExchangeRootsRequest* request,
                                          v1::ExchangeRootsResponse* response) override {
    return Answer<ExchangeRootsResponse>(context, Method::kExchangeRoots, request, response);
  }

  grpc::ServerUnaryReactor* Reconcile(grpc::CallbackServerContext* context,
                                      const v1::ReconcileRequest* request,
                                      v1::ReconcileResponse* response) override {
    return Answer<merkle::ReconcileResponse>(context, Method::kReconcile, request, response);
  }

  grpc::ServerUnaryReactor* FetchRecords(grpc::CallbackServerContext* context,
                                         const v1::FetchRecordsRequest* request,
                                         v1::FetchRecordsResponse* response) override {
    return Answer<FetchRecordsResponse>(context, Method::kFetchRecords, request, response);
  }

  grpc::ServerUnaryReactor* PushRecords(grpc::CallbackServerContext* context,
                                        const grpc::ByteBuffer* request,
                                        grpc::ByteBuffer* response) override {
    return ServePush(&serving_, context, request, response);
  }

  grpc::ServerUnaryReactor* AskStanding(grpc::CallbackServerContext* context,
                                        const v1::AskStandingRequest* request,
                                        v1::AskStandingResponse* response) override {
    return Answer<AskStandingResponse>(context, Method::kAskStanding, request, response);
  }

  grpc::ServerUnaryReactor* ListChanges(grpc::CallbackServerContext* context,
                                        const v1::ListChangesRequest* request,
                                        v1::ListChangesResponse* response) override {
    return Answer<ListChangesResponse>(context, Method::kListChanges, request, response);
  }

  grpc::ServerUnaryReactor* ReadVersions(grpc::CallbackServerContext* context,
                                         const v1::ReadVersionsRequest* request,
                                         v1::ReadVersionsResponse* response) override {
    return Answer<ReadVersionsResponse>(context, Method::kReadVersions, request, response);
  }

  grpc::ServerUnaryReactor* ChooseEpoch(grpc::CallbackServerContext* context,
                                        const v1::ChooseEpochRequest* request,
                                        v1::ChooseEpochResponse* response) override {
    return Answer<ChooseEpochResponse>(context, Method::kChooseEpoch, request, response);
  }

  grpc::ServerUnaryReactor* Forward(grpc::CallbackServerContext* context,
                                    const v1::ForwardRequest* message,
                                    v1::ForwardResponse* response) override {
    const auto serve = [this, context, message, response](UnaryCall* call) {
      const absl::StatusOr<PeerCaller> caller = CallerOf(*context);
      if (!caller.ok()) return call->FinishWith(caller.status());
      absl::StatusOr<ForwardRequest> request = FromProto(*message);
      if (!request.ok()) return call->FinishWith(request.status());
      call->set_operation_count(request->commands.size());
      // From here on it is not refused, which would tell the caller that no command has run.
      ServeForward(*serving_.service, *std::move(request), *caller,
                   [call, response](ForwardResponse answer) {
                     *response = ToProto(std::move(answer));
                     call->FinishWith(absl::OkStatus());
                   });
    };
    return StartSlowCall(serving_, context, Method::kForward, message->ByteSizeLong(), serve);
  }

  grpc::ServerUnaryReactor* Confirm(grpc::CallbackServerContext* context,
                                    const v1::ConfirmRequest* request,
                                    v1::ConfirmResponse* response) override {
    return Answer<ConfirmResponse>(context, Method::kConfirm, request, response);
  }

  BackChannels::Reactor* BackChannel(grpc::CallbackServerContext* context) override {
    return back_channels_.Take(&serving_, context);
  }

 private:
  // `Response` is the struct of which `response` is the message.
  template <typename Response, typename RequestMessage, typename ResponseMessage>
  grpc::ServerUnaryReactor* Answer(grpc::CallbackServerContext* context, Method method,
                                   const RequestMessage* message, ResponseMessage* response) {
    const size_t message_bytes = message->ByteSizeLong();
    return StartSlowCall(
        serving_, context, method,
        message_bytes <= kSmallRequestBytesMax ? message_bytes : message->SpaceUsedLong(),
        [this, context, method, message, message_bytes, response](UnaryCall* call) {
          const absl::StatusOr<PeerCaller> caller = CallerOf(*context);
          if (!caller.ok()) return call->FinishWith(caller.status());
          // The message is this call's own, and its records are worth not copying.
          auto request = FromProto(std::move(const_cast<RequestMessage&>(*message)));
          if (!request.ok()) return call->FinishWith(request.status());
          if constexpr (std::is_same_v<Response, ExchangeRootsResponse>) {
            request->sender_endpoint =
                EndpointOf({.said = request->sender_endpoint, .source = context->peer()});
          }
          storage::Lsn lsn = 0;
          absl::StatusOr<PeerResponse> answer =
              serving_.Answer(PeerRequest(*std::move(request)), *caller, message_bytes, &lsn);
          if (!answer.ok()) return call->FinishWith(answer.status());
          if (method == Method::kExchangeRoots) {
            serving_.connections->KeepRoomFor(EndpointOf({.source = context->peer()}));
          }
          *response = ToProto(std::get<Response>(*std::move(answer)));
          if (const absl::Status status = call->AddBytes(response->ByteSizeLong()); !status.ok()) {
            return call->FinishWith(status);
          }
          call->AnswerPeerWhenDurable(lsn);
        });
  }

  const Serving& serving_;
  BackChannels& back_channels_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakePeerService(const Serving* serving, BackChannels* back_channels,
                                               PushLanes* lanes) {
  return std::make_unique<PeerService>(serving, back_channels, lanes);
}

}  // namespace slipstream::node
