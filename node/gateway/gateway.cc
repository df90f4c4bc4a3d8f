#include "node/gateway/gateway.h"

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "grpcpp/channel.h"
#include "grpcpp/client_context.h"
#include "grpcpp/completion_queue.h"
#include "grpcpp/generic/generic_stub.h"
#include "grpcpp/impl/codegen/proto_utils.h"
#include "node/calls/call_traces.h"
#include "node/gateway/connect_dialect.h"
#include "node/gateway/dialect.h"
#include "node/gateway/key_dialect.h"
#include "node/rpc/callers.h"
#include "node/rpc/grpc_consistency.h"
#include "node/rpc/grpc_deadline.h"
#include "node/rpc/grpc_status.h"
#include "node/rpc/local_callers.h"
#include "node/rpc/serving.h"
#include "node/threads/real_clock.h"
#include "node/tls/identity.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "slipstream/v1/kv.pb.h"
#include "storage/io/caller.h"

namespace slipstream::node {
namespace {

using google::protobuf::DynamicCastToGenerated;
using google::protobuf::Message;

// A page of a list ends with the response that brings it to so many bytes.
constexpr size_t kListPageBytes = 1 << 20;

const Dialect* DialectOf(const HttpRequest& request) {
  static const KeyDialect kKeys;
  static const ConnectDialect kConnect;
  if (kKeys.Covers(request)) return &kKeys;
  return kConnect.Covers(request) ? &kConnect : nullptr;
}

std::string TraceparentOf(const HttpRequest& request) {
  return SoundTraceparent(request.Header(kTraceparent));
}

// Refuses the headers that a client means something by, and that no dialect heeds.
absl::Status CheckHeaders(const HttpRequest& request) {
  const absl::string_view encoding = request.Header("content-encoding");
  if (!encoding.empty() && !absl::EqualsIgnoreCase(encoding, "identity")) {
    return absl::UnimplementedError("the only Content-Encoding is identity");
  }
  for (const char* const name :
       {"slipstream-level", "slipstream-token", "slipstream-ttl", "slipstream-expires-at-ms"}) {
    if (!request.headers.contains(name)) continue;
    return InvalidRequest(absl::StrCat(
        "a request has no header ", name,
        ": level, token and ttl stand in the query of a key, and in the body of a method"));
  }
  return absl::OkStatus();
}

HttpResponse ErrorIn(const Dialect& dialect, const absl::Status& error) {
  HttpResponse response = dialect.ToError(error);
  const std::string reason = base::ReasonOf(error);
  if (!reason.empty()) response.headers["Slipstream-Reason"] = reason;
  if (reason == base::kReasonTooBusy) response.headers["Retry-After"] = "1";
  return response;
}

HttpResponse ErrorOfCall(const Dialect& dialect, const grpc::Status& status,
                         const grpc::ClientContext& context) {
  absl::Status cause = FromGrpcStatus(status, context);
  // A client that has only closed its sending half reads this, and may try again.
  if (storage::IsCallerGone(cause)) cause = absl::UnavailableError(cause.message());
  HttpResponse error = ErrorIn(dialect, cause);
  for (const auto& [name, value] : context.GetServerTrailingMetadata()) {
    if (name == kTokenMetadata)
      error.headers["Slipstream-Token"].assign(value.begin(), value.end());
    if (name == kVersionMetadata)
      error.headers["Slipstream-Version"].assign(value.begin(), value.end());
  }
  return error;
}

// Joins responses of `reader` into `page`, until the list ends or the page is full.
grpc::Status ReadPage(grpc::ClientReader<v1::ListResponse>& reader, grpc::ClientContext& context,
                      v1::ListResponse& page) {
  size_t bytes = 0;
  v1::ListResponse part;
  while (bytes < kListPageBytes && reader.Read(&part)) {
    // Responses without items have page tokens, which do not add up.
    if (!part.items().empty()) bytes += part.ByteSizeLong();
    for (v1::ScanResponse::Item& item : *part.mutable_items()) *page.add_items() = std::move(item);
    page.set_next_page_token(part.next_page_token());
    page.set_token(part.token());
    if (part.has_incomplete()) *page.mutable_incomplete() = part.incomplete();
  }
  if (bytes < kListPageBytes) return reader.Finish();
  // The page is whole, however the rest of the call ends.
  context.TryCancel();
  while (reader.Read(&part)) continue;
  reader.Finish();
  return grpc::Status::OK;
}

}  // namespace

bool Gateway::Covers(const HttpRequest& request) { return DialectOf(request) != nullptr; }

void Gateway::Attach(std::shared_ptr<grpc::Channel> channel, const Serving* serving) {
  absl::MutexLock lock(&mutex_);
  channel_ = std::move(channel);
  serving_ = serving;
  attached_ = absl::OkStatus();
}

void Gateway::Answer(HttpRequest request, const HttpReply& reply) {
  const Dialect* const dialect = DialectOf(request);
  SLIP_CHECK(dialect != nullptr);
  const HttpReply traced = [reply, traceparent = TraceparentOf(request)](HttpResponse response) {
    if (!traceparent.empty()) response.headers[kTraceparent] = traceparent;
    reply(std::move(response));
  };
  if (absl::optional<HttpResponse> rejection = dialect->Reject(request)) {
    return traced(*std::move(rejection));
  }
  const absl::Status status = Submit(*dialect, std::move(request), traced);
  if (!status.ok()) traced(ErrorIn(*dialect, status));
}

absl::Status Gateway::Submit(const Dialect& dialect, HttpRequest request, const HttpReply& reply) {
  SLIP_RETURN_IF_ERROR(CheckCertificate(request));
  Lane& lane = absl::StartsWith(request.path, "/slipstream.v1.AdminService/") ? admin_ : keys_;
  // The service would refuse it too, but all workers may be waiting for the disk.
  if (&lane == &keys_) SLIP_RETURN_IF_ERROR(CheckDuty(gossip::Duty::kRead));
  SLIP_ASSIGN_OR_RETURN(CallGate::Ticket ticket, lane.gate.Enter());
  SLIP_RETURN_IF_ERROR(ticket.AddBytes(request.body.size()));
  return lane.workers.Submit([this, &dialect, request = std::move(request), reply,
                              ticket = std::move(ticket), came_at = SteadyNow()] {
    absl::StatusOr<HttpResponse> response = Forward(dialect, request, came_at);
    reply(response.ok() ? *std::move(response) : ErrorIn(dialect, response.status()));
  });
}

absl::Status Gateway::CheckDuty(gossip::Duty duty) {
  absl::ReaderMutexLock lock(&mutex_);
  return attached_.ok() ? serving_->replica->CheckDuty(duty) : absl::OkStatus();
}

absl::StatusOr<HttpResponse> Gateway::Forward(const Dialect& dialect, const HttpRequest& request,
                                              absl::Duration came_at) {
  SLIP_RETURN_IF_ERROR(CheckHeaders(request));
  SLIP_ASSIGN_OR_RETURN(const GrpcCall call, dialect.ToCall(request));
  grpc::CompletionQueue queue;
  grpc::ClientContext context;
  if (call.timeout.has_value()) context.set_deadline(DeadlineAfter(*call.timeout));
  if (request.client.has_value()) context.AddMetadata(kOnBehalfMetadata, ToUri(**request.client));
  if (const std::string traceparent = TraceparentOf(request); !traceparent.empty()) {
    context.AddMetadata(kTraceparent, traceparent);
  }
  const std::string path =
      absl::StrCat("/", call.method->service()->full_name(), "/", call.method->name());
  const std::unique_ptr<Message> response = NewMessage(call.method->output_type());
  grpc::Status status;
  std::unique_ptr<grpc::ClientReader<v1::ListResponse>> list_reader;
  std::shared_ptr<LocalCallers> callers;
  uint64_t caller_id = 0;
  {
    absl::ReaderMutexLock lock(&mutex_);
    SLIP_RETURN_IF_ERROR(attached_);
    callers = serving_->callers->local();
    caller_id = callers->Add(context, [&request, came_at, service = serving_->service] {
      return service->DistrustsHalfClose(SteadyNow() - came_at) && request.has_hung_up();
    });
    if (const auto* list = DynamicCastToGenerated<v1::ListRequest>(call.request.get())) {
      list_reader = v1::KvService::Stub(channel_).List(&context, *list);
    } else {
      // It lives in the memory of the call, as long as `context`.
      const auto reader = grpc::TemplatedGenericStub<Message, Message>(channel_).PrepareUnaryCall(
          &context, path, *call.request, &queue);
      reader->StartCall();
      reader->Finish(response.get(), &status, /*tag=*/nullptr);
    }
  }
  if (list_reader != nullptr) {
    status =
        ReadPage(*list_reader, context, *DynamicCastToGenerated<v1::ListResponse>(response.get()));
  } else {
    void* tag = nullptr;
    bool ok = false;
    SLIP_CHECK(queue.Next(&tag, &ok));
  }
  callers->Remove(caller_id);
  return status.ok() ? dialect.ToAnswer(request, *response) : ErrorOfCall(dialect, status, context);
}

void Gateway::Detach() {
  absl::MutexLock lock(&mutex_);
  attached_ = DrainingError();
}

void Gateway::Stop() {
  keys_.workers.Stop();
  admin_.workers.Stop();
}

absl::Status CheckCertificate(const HttpRequest& request) {
  if (!request.client.has_value() || request.client->ok()) return absl::OkStatus();
  return base::WithReason(
      absl::UnauthenticatedError(absl::StrCat(
          "the client is not let in: ", request.client->status().message(),
          "; slipctl cert client makes a certificate, and curl shows it with --cert and --key")),
      base::kReasonAccessDenied);
}

}  // namespace slipstream::node
