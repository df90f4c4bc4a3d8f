#include "node/rpc/kv_service.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "node/replica/peer_answer.h"
#include "node/replica/quorum_read.h"
#include "node/rpc/list_calls.h"
#include "node/rpc/operations.h"
#include "node/rpc/pipeline_stream.h"
#include "node/rpc/scan_stream.h"
#include "node/rpc/terms.h"
#include "node/rpc/transaction_stream.h"
#include "node/rpc/unary_call.h"
#include "node/rpc/watch_stream.h"
#include "node/service/method.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire_values.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "slipstream/v1/kv.pb.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/precondition.h"

namespace slipstream::node {
namespace {

absl::Status KeyNotFound() {
  return base::WithReason(absl::NotFoundError("the key is absent or deleted"),
                          base::kReasonKeyNotFound);
}

// Thread-safe.
class KvService final : public v1::KvService::CallbackService {
 public:
  explicit KvService(const Serving* serving) : serving_(*serving) {}

  grpc::ServerUnaryReactor* Get(grpc::CallbackServerContext* context, const v1::GetRequest* request,
                                v1::GetResponse* response) override {
    return StartKeyCall(serving_, context, Method::kGet, *request, 0, [=, this](UnaryCall* call) {
      if (call->terms().level() == gossip::Level::kOne) {
        absl::optional<storage::ReadResult> known =
            serving_.replica->GetInMemory(request->key(), WallNow());
        if (known.has_value()) return AnswerGet(*std::move(known), call, response);
      }
      Continue(*serving_.readers, call,
               [=, this](UnaryCall*) { ReadOne(request->key(), call, response); });
    });
  }

  grpc::ServerUnaryReactor* Put(grpc::CallbackServerContext* context, const v1::PutRequest* request,
                                v1::PutResponse* response) override {
    const size_t bytes = request->key().size() + request->value().size();
    return StartKeyCall(
        serving_, context, Method::kPut, *request, bytes, [=, this](UnaryCall* call) {
          storage::Mutation put{.key = request->key(), .value = request->value()};
          if (request->has_ttl()) {
            const absl::StatusOr<uint64_t> expiry = ExpiryOf(request->ttl(), WallNow());
            if (!expiry.ok()) return call->FinishWith(expiry.status());
            put.expires_at_ms = *expiry;
          }
          WriteOne(put, call, response);
        });
  }

  grpc::ServerUnaryReactor* Delete(grpc::CallbackServerContext* context,
                                   const v1::DeleteRequest* request,
                                   v1::DeleteResponse* response) override {
    return StartKeyCall(serving_, context, Method::kDelete, *request, request->key().size(),
                        [=, this](UnaryCall* call) {
                          WriteOne(
                              {.kind = storage::Mutation::Kind::kDelete, .key = request->key()},
                              call, response);
                        });
  }

  grpc::ServerUnaryReactor* BatchWrite(grpc::CallbackServerContext* context,
                                       const v1::BatchWriteRequest* request,
                                       v1::BatchWriteResponse* response) override {
    const auto write = [=, this](UnaryCall* call) {
      call->set_operation_count(request->operations_size());
      const absl::StatusOr<std::vector<storage::Mutation>> mutations =
          MutationsOf(request->operations(), WallNow());
      if (!mutations.ok()) return call->FinishWith(mutations.status());
      const absl::StatusOr<storage::WriteResult> written =
          serving_.Write(*mutations, storage::Atomicity::kAll);
      if (!written.ok()) return call->FinishWith(written.status());
      AnswerBatch(*written, call, response);
    };
    return StartKeyCall(serving_, context, Method::kBatchWrite, *request, request->SpaceUsedLong(),
                        write);
  }

  grpc::ServerUnaryReactor* Transact(grpc::CallbackServerContext* context,
                                     const v1::TransactRequest* request,
                                     v1::TransactResponse* response) override {
    // Its preconditions may have to be read.
    return StartReadingCall(context, Method::kTransact, *request, [=, this](UnaryCall* call) {
      call->set_operation_count(request->operations_size());
      storage::Lsn lsn = 0;
      const absl::StatusOr<storage::WriteResult> written = WriteIf(*request, &lsn);
      if (!written.ok()) return call->FinishWhenDurable(lsn, written.status());
      AnswerBatch(*written, call, response);
    });
  }

  grpc::ServerUnaryReactor* MultiGet(grpc::CallbackServerContext* context,
                                     const v1::MultiGetRequest* request,
                                     v1::MultiGetResponse* response) override {
    return StartReadingCall(context, Method::kMultiGet, *request, [=, this](UnaryCall* call) {
      call->set_operation_count(request->keys_size());
      ReadAll(*request, call, response);
    });
  }

  grpc::ServerUnaryReactor* Wait(grpc::CallbackServerContext* context,
                                 const v1::WaitRequest* request,
                                 v1::WaitResponse* response) override {
    return StartCall(
        serving_, context, Method::kWait, request->token().size(), [=](UnaryCall* call) {
          Terms& terms = call->terms();
          if (const absl::Status status = terms.Set(*request, Terms::Use::kRead); !status.ok())
            return call->FinishWith(status);
          terms.NoteRead(FromProto(request->version()));
          terms.Tell(*response);
          terms.WhenTokenReached(FromProto(request->version()),
                                 [call](const absl::Status& status) { call->FinishWith(status); });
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
    return StartList(&serving_, context, *request);
  }

  grpc::ServerUnaryReactor* Count(grpc::CallbackServerContext* context,
                                  const v1::CountRequest* request,
                                  v1::CountResponse* response) override {
    return StartCount(&serving_, context, *request, response);
  }

  grpc::ServerWriteReactor<v1::DeleteRangeResponse>* DeleteRange(
      grpc::CallbackServerContext* context, const v1::DeleteRangeRequest* request) override {
    return StartDeleteRange(&serving_, context, *request);
  }

  grpc::ServerBidiReactor<v1::TransactionRequest, v1::TransactionResponse>* Transaction(
      grpc::CallbackServerContext* context) override {
    return StartTransaction(&serving_, context);
  }

  grpc::ServerBidiReactor<v1::PipelineRequest, v1::PipelineResponse>* Pipeline(
      grpc::CallbackServerContext* context) override {
    return StartPipeline(&serving_, context);
  }

 private:
  static void AnswerGet(storage::ReadResult read, UnaryCall* call, v1::GetResponse* response) {
    call->terms().NoteRead(read.version);
    if (!read.found) return call->FinishWhenDurable(read.lsn, KeyNotFound());
    const absl::Status status = call->AddBytes(read.value.size());
    if (!status.ok()) return call->FinishWith(status);
    response->set_value(std::move(read.value));
    *response->mutable_version() = ToProto(read.version);
    response->set_expires_at_ms(read.expires_at_ms);
    call->FinishWhenReached(read.lsn, response);
  }

  // StartKeyCall for what waits for the disk: `handle(call)` runs on a reader.
  template <typename Request, typename Handle>
  grpc::ServerUnaryReactor* StartReadingCall(grpc::CallbackServerContext* context, Method method,
                                             const Request& request, Handle handle) const {
    return StartKeyCall(
        serving_, context, method, request, request.SpaceUsedLong(),
        [this, handle](UnaryCall* call) { Continue(*serving_.readers, call, handle); });
  }

  void ReadOne(const std::string& key, UnaryCall* call, v1::GetResponse* response) const {
    if (call->terms().level() != gossip::Level::kOne) {
      return ReadAtLevel(serving_, call->terms(), {key}, [=](QuorumRead::Outcome reads) {
        if (!reads.ok()) return call->FinishWith(reads.status());
        AnswerGet(std::move(reads->front()), call, response);
      });
    }
    absl::StatusOr<storage::ReadResult> read = serving_.replica->Get(key, WallNow());
    if (!read.ok()) return call->FinishWith(read.status());
    AnswerGet(*std::move(read), call, response);
  }

  template <typename Response>
  void WriteOne(const storage::Mutation& mutation, UnaryCall* call, Response* response) const {
    const absl::StatusOr<storage::WriteResult> written =
        serving_.Write({&mutation, 1}, storage::Atomicity::kEach);
    if (!written.ok()) return call->FinishWith(written.status());
    *response->mutable_version() = ToProto(written->versions[0]);
    call->terms().NoteWritten(written->versions);
    call->FinishWhenReached(written->lsn, response);
  }

  template <typename Response>
  static void AnswerBatch(const storage::WriteResult& written, UnaryCall* call,
                          Response* response) {
    for (const base::Version& version : written.versions)
      *response->add_versions() = ToProto(version);
    call->terms().NoteWritten(written.versions);
    call->FinishWhenReached(written.lsn, response);
  }

  absl::StatusOr<storage::WriteResult> WriteIf(const v1::TransactRequest& request,
                                               storage::Lsn* lsn) const {
    // The engine would take more: what a transaction's stream gathers.
    SLIP_RETURN_IF_ERROR(
        CheckBatch(request.operations(), serving_.replica->options().storage.limits));
    SLIP_ASSIGN_OR_RETURN(const std::vector<storage::Precondition> preconditions,
                          PreconditionsOf(request.preconditions()));
    SLIP_ASSIGN_OR_RETURN(const std::vector<storage::Mutation> mutations,
                          MutationsOf(request.operations(), WallNow()));
    return serving_.Transact(preconditions, mutations, lsn);
  }

  void ReadAll(const v1::MultiGetRequest& request, UnaryCall* call,
               v1::MultiGetResponse* response) const {
    const auto& asked = request.keys();
    const size_t keys_max = serving_.replica->options().storage.limits.batch_operations_max;
    if (static_cast<size_t>(asked.size()) > keys_max) {
      return call->FinishWith(base::WithReason(
          absl::InvalidArgumentError(absl::StrCat(asked.size(), " keys, of at most ", keys_max)),
          base::kReasonBatchSize));
    }
    if (call->terms().level() != gossip::Level::kOne) {
      const auto end = asked.begin() + std::min<size_t>(asked.size(), kFetchKeyIdsMax);
      return ReadAtLevel(serving_, call->terms(), {asked.begin(), end},
                         [=](QuorumRead::Outcome reads) {
                           if (!reads.ok()) return call->FinishWith(reads.status());
                           AnswerMultiGet(*std::move(reads), call, response);
                         });
    }
    const std::vector<absl::string_view> keys(asked.begin(), asked.end());
    std::vector<storage::ReadResult> reads;
    for (auto& read : serving_.replica->GetMany(keys, WallNow(), kAnswerBytesMax)) {
      if (!read.ok()) return call->FinishWith(read.status());
      reads.push_back(*std::move(read));
    }
    AnswerMultiGet(std::move(reads), call, response);
  }

  // Answers as many keys, from the front, as an answer holds.
  static void AnswerMultiGet(std::vector<storage::ReadResult> reads, UnaryCall* call,
                             v1::MultiGetResponse* response) {
    storage::Lsn lsn = 0;
    size_t bytes = 0;
    for (storage::ReadResult& read : reads) {
      if (bytes > 0 && bytes + read.value.size() > kAnswerBytesMax) break;
      bytes += read.value.size();
      lsn = std::max(lsn, read.lsn);
      call->terms().NoteRead(read.version);
      v1::MultiGetResponse::Item& item = *response->add_items();
      item.set_found(read.found);
      if (!read.found) continue;
      item.set_value(std::move(read.value));
      *item.mutable_version() = ToProto(read.version);
      item.set_expires_at_ms(read.expires_at_ms);
    }
    if (const absl::Status status = call->AddBytes(bytes); !status.ok())
      return call->FinishWith(status);
    call->FinishWhenReached(lsn, response);
  }

  const Serving& serving_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeKvService(const Serving* serving) {
  return std::make_unique<KvService>(serving);
}

}  // namespace slipstream::node
