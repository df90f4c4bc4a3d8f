#include "node/rpc/kv_service.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "base/error_reason.h"
#include "node/calls/method.h"
#include "node/record/command.h"
#include "node/rpc/list_calls.h"
#include "node/rpc/operations.h"
#include "node/rpc/pipeline_stream.h"
#include "node/rpc/scan_stream.h"
#include "node/rpc/transaction_stream.h"
#include "node/rpc/unary_call.h"
#include "node/rpc/upload_room.h"
#include "node/rpc/watch_stream.h"
#include "node/service/key_calls.h"
#include "node/wire/wire_values.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "slipstream/v1/kv.pb.h"
#include "storage/engine_results.h"
#include "storage/precondition.h"

namespace slipstream::node {
namespace {

// `Item` is a GetResponse, or one of a MultiGetResponse.
template <typename Item>
void SetFound(storage::ReadResult read, Item& item) {
  item.set_value(std::move(read.value));
  *item.mutable_version() = ToProto(read.version);
  item.set_expires_at_ms(read.expires_at_ms);
}

// Each of these returns what ends `call` with the outcome of the service.

Done<storage::ReadResult> Answer(UnaryCall* call, v1::GetResponse* response) {
  return [call, response](absl::StatusOr<storage::ReadResult> read) {
    if (!read.ok()) return call->FinishWith(read.status());
    if (!read->found) {
      return call->FinishWith(base::WithReason(absl::NotFoundError("the key is absent or deleted"),
                                               base::kReasonKeyNotFound));
    }
    SetFound(*std::move(read), *response);
    call->Succeed(*response);
  };
}

Done<std::vector<storage::ReadResult>> Answer(UnaryCall* call, v1::MultiGetResponse* response) {
  return [call, response](absl::StatusOr<std::vector<storage::ReadResult>> reads) {
    if (!reads.ok()) return call->FinishWith(reads.status());
    for (storage::ReadResult& read : *reads) {
      v1::MultiGetResponse::Item& item = *response->add_items();
      item.set_found(read.found);
      if (read.found) SetFound(std::move(read), item);
    }
    call->Succeed(*response);
  };
}

template <typename Response>
Done<CommandResult> AnswerCommand(UnaryCall* call, Response* response) {
  return [call, response](const absl::StatusOr<CommandResult>& result) {
    if (!result.ok()) return call->FinishWith(result.status());
    if constexpr (requires { response->value(); }) {
      int64_t sum = 0;
      if (!absl::SimpleAtoi(result->value, &sum)) {
        return call->FinishWith(OutcomeUnknown("the leader has answered with no number"));
      }
      response->set_value(sum);
    }
    *response->mutable_version() = ToProto(result->version);
    response->set_expires_at_ms(result->expires_at_ms);
    call->Succeed(*response);
  };
}

template <typename WriteResponse>
Done<Versions> Answer(UnaryCall* call, WriteResponse* response) {
  return [call, response](const absl::StatusOr<Versions>& versions) {
    if (!versions.ok()) return call->FinishWith(versions.status());
    if constexpr (requires { response->versions(); }) {
      for (const base::Version& version : *versions) *response->add_versions() = ToProto(version);
    } else {
      *response->mutable_version() = ToProto(versions->front());
    }
    call->Succeed(*response);
  };
}

void ServeInBackground(const Serving& serving, UnaryCall* call, const v1::MultiGetRequest* request,
                       v1::MultiGetResponse* response) {
  constexpr size_t kWeightMin = 32;  // A call costs as much as reading so many keys.
  const size_t weight = std::max<size_t>(request->keys_size(), kWeightMin);
  serving.background_reads->Enter(weight, [=, &serving] {
    const auto answer = [=, &serving](absl::StatusOr<std::vector<storage::ReadResult>> reads) {
      serving.background_reads->Leave(weight);
      Answer(call, response)(std::move(reads));
    };
    if (call->is_cancelled()) return answer(absl::CancelledError("the client is gone"));
    if (serving.gate->draining()) return answer(DrainingError());
    ServeMultiGet(call->consistency(), {request->keys().begin(), request->keys().end()}, answer);
  });
}

// The generated CallbackService, but that a pipeline comes as bytes.
using KvStubs = v1::KvService;
using ReadMethods = KvStubs::WithCallbackMethod_Get<KvStubs::WithCallbackMethod_MultiGet<
    KvStubs::WithCallbackMethod_Wait<KvStubs::WithCallbackMethod_Watch<KvStubs::Service>>>>;
using RangeMethods = KvStubs::WithCallbackMethod_Scan<KvStubs::WithCallbackMethod_List<
    KvStubs::WithCallbackMethod_Count<KvStubs::WithCallbackMethod_Digests<
        KvStubs::WithCallbackMethod_DeleteRange<ReadMethods>>>>>;
using WriteMethods = KvStubs::WithCallbackMethod_Put<KvStubs::WithCallbackMethod_Delete<
    KvStubs::WithCallbackMethod_Increment<KvStubs::WithCallbackMethod_Touch<RangeMethods>>>>;
using KvMethods = KvStubs::WithCallbackMethod_BatchWrite<
    KvStubs::WithCallbackMethod_Transact<KvStubs::WithCallbackMethod_Transaction<
        KvStubs::WithRawCallbackMethod_Pipeline<WriteMethods>>>>;

// Thread-safe.
class KvService final : public KvMethods {
 public:
  explicit KvService(const Serving* serving) : serving_(*serving) {}

  grpc::ServerUnaryReactor* Get(grpc::CallbackServerContext* context, const v1::GetRequest* request,
                                v1::GetResponse* response) override {
    return StartKeyCall(serving_, context, Method::kGet, *request, 0, [=](UnaryCall* call) {
      ServeGet(call->consistency(), request->key(), Answer(call, response));
    });
  }

  grpc::ServerUnaryReactor* Put(grpc::CallbackServerContext* context, const v1::PutRequest* request,
                                v1::PutResponse* response) override {
    const size_t bytes = request->key().size() + request->value().size();
    return StartKeyCall(serving_, context, Method::kPut, *request, bytes, [=](UnaryCall* call) {
      ServeWrite(call->consistency(), OperationOf(*request), Answer(call, response));
    });
  }

  grpc::ServerUnaryReactor* Delete(grpc::CallbackServerContext* context,
                                   const v1::DeleteRequest* request,
                                   v1::DeleteResponse* response) override {
    const size_t bytes = request->key().size();
    return StartKeyCall(serving_, context, Method::kDelete, *request, bytes, [=](UnaryCall* call) {
      ServeWrite(call->consistency(), {.kind = Operation::Kind::kDelete, .key = request->key()},
                 Answer(call, response));
    });
  }

  grpc::ServerUnaryReactor* BatchWrite(grpc::CallbackServerContext* context,
                                       const v1::BatchWriteRequest* request,
                                       v1::BatchWriteResponse* response) override {
    const auto write = [=](UnaryCall* call) {
      call->set_operation_count(request->operations_size());
      auto operations = OperationsOf(request->operations(), call->consistency().service().limits());
      if (!operations.ok()) return call->FinishWith(operations.status());
      ServeBatch(call->consistency(), *std::move(operations), Answer(call, response));
    };
    return StartKeyCall(serving_, context, Method::kBatchWrite, *request, request->SpaceUsedLong(),
                        write);
  }

  grpc::ServerUnaryReactor* Transact(grpc::CallbackServerContext* context,
                                     const v1::TransactRequest* request,
                                     v1::TransactResponse* response) override {
    const auto transact = [=, this](UnaryCall* call) {
      call->set_operation_count(request->operations_size());
      if (const absl::Status room = CheckRoomForUpload(serving_, *request); !room.ok())
        return call->FinishWith(room);
      auto preconditions = PreconditionsOf(request->preconditions());
      if (!preconditions.ok()) return call->FinishWith(preconditions.status());
      auto operations = OperationsOf(request->operations(), call->consistency().service().limits());
      if (!operations.ok()) return call->FinishWith(operations.status());
      ServeTransact(call->consistency(), *std::move(preconditions), *std::move(operations),
                    Answer(call, response));
    };
    return StartKeyCall(serving_, context, Method::kTransact, *request, request->SpaceUsedLong(),
                        transact);
  }

  grpc::ServerUnaryReactor* Increment(grpc::CallbackServerContext* context,
                                      const v1::IncrementRequest* request,
                                      v1::IncrementResponse* response) override {
    return StartCommand(context, Method::kIncrement, *request, response);
  }

  grpc::ServerUnaryReactor* Touch(grpc::CallbackServerContext* context,
                                  const v1::TouchRequest* request,
                                  v1::TouchResponse* response) override {
    return StartCommand(context, Method::kTouch, *request, response);
  }

  grpc::ServerUnaryReactor* MultiGet(grpc::CallbackServerContext* context,
                                     const v1::MultiGetRequest* request,
                                     v1::MultiGetResponse* response) override {
    const Serving& serving = request->background() ? *serving_.background : serving_;
    const auto read = [&](UnaryCall* call) {
      call->set_operation_count(request->keys_size());
      if (request->background()) return ServeInBackground(serving, call, request, response);
      ServeMultiGet(call->consistency(), {request->keys().begin(), request->keys().end()},
                    Answer(call, response));
    };
    return StartKeyCall(serving, context, Method::kMultiGet, *request, request->SpaceUsedLong(),
                        read);
  }

  grpc::ServerUnaryReactor* Wait(grpc::CallbackServerContext* context,
                                 const v1::WaitRequest* request,
                                 v1::WaitResponse* response) override {
    response->set_edge(serving_.edge != nullptr);
    return StartKeyCall(serving_, context, Method::kWait, *request, 0, [=](UnaryCall* call) {
      ServeWait(call->consistency(), FromProto(request->version()), call->Answer(response));
    });
  }

  grpc::ServerWriteReactor<v1::WatchResponse>* Watch(grpc::CallbackServerContext* context,
                                                     const v1::WatchRequest* request) override {
    return StartWatch(&serving_, context, *request);
  }

  grpc::ServerWriteReactor<v1::ScanResponse>* Scan(grpc::CallbackServerContext* context,
                                                   const v1::ScanRequest* request) override {
    return StartScan(&serving_, context, *request);
  }

  grpc::ServerWriteReactor<v1::ListResponse>* List(grpc::CallbackServerContext* context,
                                                   const v1::ListRequest* request) override {
    return StartList(request->background() ? serving_.background : &serving_, context, *request);
  }

  grpc::ServerUnaryReactor* Count(grpc::CallbackServerContext* context,
                                  const v1::CountRequest* request,
                                  v1::CountResponse* response) override {
    return StartCount(&serving_, context, *request, response);
  }

  grpc::ServerUnaryReactor* Digests(grpc::CallbackServerContext* context,
                                    const v1::DigestsRequest* request,
                                    v1::DigestsResponse* response) override {
    return StartDigests(serving_.background, &digest_passes_, context, *request, response);
  }

  grpc::ServerWriteReactor<v1::DeleteRangeResponse>* DeleteRange(
      grpc::CallbackServerContext* context, const v1::DeleteRangeRequest* request) override {
    return StartDeleteRange(&serving_, context, *request);
  }

  grpc::ServerBidiReactor<v1::TransactionRequest, v1::TransactionResponse>* Transaction(
      grpc::CallbackServerContext* context) override {
    return StartTransaction(&serving_, context);
  }

  PipelineReactor* Pipeline(grpc::CallbackServerContext* context) override {
    return StartPipeline(&serving_, context);
  }

 private:
  template <typename Request, typename Response>
  grpc::ServerUnaryReactor* StartCommand(grpc::CallbackServerContext* context, Method method,
                                         const Request& request, Response* response) {
    return StartKeyCall(
        serving_, context, method, request, request.key().size(), [&](UnaryCall* call) {
          absl::StatusOr<Command> command = CommandOf(request);
          if (!command.ok()) return call->FinishWith(command.status());
          ServeCommand(call->consistency(), *std::move(command), AnswerCommand(call, response));
        });
  }

  const Serving& serving_;
  DigestPasses digest_passes_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeKvService(const Serving* serving) {
  return std::make_unique<KvService>(serving);
}

}  // namespace slipstream::node
