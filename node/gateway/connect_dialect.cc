#include "node/gateway/connect_dialect.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "google/protobuf/stubs/logging.h"
#include "google/protobuf/util/json_util.h"
#include "nlohmann/json.hpp"
#include "slipstream/v1/admin.pb.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {
namespace {

using google::protobuf::MethodDescriptor;

constexpr absl::string_view kPrefix = "/slipstream.v1.";
constexpr char kJson[] = "application/json";
constexpr char kProto[] = "application/proto";
constexpr size_t kTimeoutDigitsMax = 10;
// The parser quotes what it does not understand, however long that is.
constexpr size_t kParserMessageBytesMax = 300;
// Protobuf's parser of JSON takes the square of the time for arrays within arrays. No request has
// more than two arrays, nor a batch of the greatest size half as many fields.
constexpr ptrdiff_t kJsonArraysMax = 64;
constexpr ptrdiff_t kJsonFieldsMax = 20'000;

// PeerService is not among them.
std::vector<const MethodDescriptor*> AllMethods() {
  std::vector<const MethodDescriptor*> methods;
  for (const google::protobuf::ServiceDescriptor* service :
       {v1::GetRequest::descriptor()->file()->FindServiceByName("KvService"),
        v1::StatusRequest::descriptor()->file()->FindServiceByName("AdminService")}) {
    for (int i = 0; i < service->method_count(); ++i) methods.push_back(service->method(i));
  }
  return methods;
}

absl::StatusOr<const MethodDescriptor*> MethodAt(absl::string_view path) {
  std::vector<std::string> unary;
  for (const MethodDescriptor* method : AllMethods()) {
    const std::string name = absl::StrCat(method->service()->name(), "/", method->name());
    const bool is_unary = !method->client_streaming() && !method->server_streaming();
    if (name == absl::StripPrefix(path, kPrefix)) {
      if (is_unary) return method;
      return absl::UnimplementedError(
          absl::StrCat(name, " is a stream: it needs gRPC, at the address of --listen",
                       method->name() == "List" ? "; GET /v1/list/PREFIX gives its pages" : ""));
    }
    if (is_unary) unary.push_back(name);
  }
  return absl::UnimplementedError(
      absl::StrCat("there is no such method; there are ", absl::StrJoin(unary, ", ")));
}

// Without parameters such as a charset.
std::string MediaTypeOf(const HttpRequest& request) {
  const absl::string_view type = request.Header("content-type");
  return absl::AsciiStrToLower(absl::StripAsciiWhitespace(type.substr(0, type.find(';'))));
}

absl::Status ReadBody(const HttpRequest& request, google::protobuf::Message& message) {
  // What Protobuf would print, the client has caused and is told.
  const google::protobuf::LogSilencer silence;
  const std::string fault = absl::StrCat("the body is no ", message.GetDescriptor()->name());
  if (MediaTypeOf(request) == kProto) {
    return message.ParseFromString(request.body) ? absl::OkStatus() : InvalidRequest(fault);
  }
  if (absl::StartsWith(request.body, "\xFF\xFE") || absl::StartsWith(request.body, "\xFE\xFF")) {
    return InvalidRequest("the body is in UTF-16: save it as UTF-8");
  }
  const absl::string_view json = absl::StripPrefix(request.body, "\xEF\xBB\xBF");
  if (json.empty()) return absl::OkStatus();
  if (std::count(json.begin(), json.end(), '[') > kJsonArraysMax ||
      std::count(json.begin(), json.end(), ',') > kJsonFieldsMax) {
    return InvalidRequest(absl::StrCat("the body has over ", kJsonArraysMax, " arrays or ",
                                       kJsonFieldsMax, " fields: send several requests"));
  }
  const auto status =
      google::protobuf::util::JsonStringToMessage({json.data(), json.size()}, &message);
  if (status.ok()) return absl::OkStatus();
  return InvalidRequest(
      absl::StrCat(fault, " in JSON, with keys and values in base64: ",
                   status.message().as_string().substr(0, kParserMessageBytesMax)));
}

}  // namespace

bool ConnectDialect::Covers(const HttpRequest& request) const {
  return absl::StartsWith(request.path, kPrefix);
}

absl::optional<HttpResponse> ConnectDialect::Reject(const HttpRequest& request) const {
  if (request.method != "POST") {
    return HttpResponse{.status = 405,
                        .body = absl::StrCat("a method takes POST, not ", request.method, "\n"),
                        .headers = {{"Allow", "POST"}}};
  }
  const std::string type = MediaTypeOf(request);
  if (type == kJson || type == kProto) return absl::nullopt;
  return HttpResponse{
      .status = 415,
      .body = absl::StrCat("the Content-Type must be ", kJson, " (curl --json) or ", kProto, "\n"),
      .headers = {{"Accept-Post", absl::StrCat(kJson, ", ", kProto)}}};
}

absl::StatusOr<GrpcCall> ConnectDialect::ToCall(const HttpRequest& request) const {
  GrpcCall call;
  SLIP_ASSIGN_OR_RETURN(call.method, MethodAt(request.path));
  // Other parameters mean nothing to the node, as those that get a request past a cache.
  const auto names = [&request](absl::string_view parameter) {
    return absl::StrContains(absl::StrCat("&", request.query), absl::StrCat("&", parameter, "="));
  };
  if (names("level") || names("token") || names("ttl") || request.headers.contains("if-match") ||
      request.headers.contains("if-none-match")) {
    return InvalidRequest(
        "a method takes no level, token or ttl in the query, and no condition in a header: its "
        "whole request stands in the body");
  }
  if (const absl::string_view text = request.Header("connect-timeout-ms"); !text.empty()) {
    int64_t timeout_ms = 0;
    if (text.size() > kTimeoutDigitsMax || !absl::SimpleAtoi(text, &timeout_ms) || timeout_ms < 1) {
      return InvalidRequest("Connect-Timeout-Ms must be a positive number of up to 10 digits");
    }
    call.timeout = absl::Milliseconds(timeout_ms);
  }
  call.request = NewMessage(call.method->input_type());
  SLIP_RETURN_IF_ERROR(ReadBody(request, *call.request));
  return call;
}

HttpResponse ConnectDialect::ToAnswer(const HttpRequest& request,
                                      const google::protobuf::Message& response) const {
  if (MediaTypeOf(request) == kProto) {
    return {.body = response.SerializeAsString(), .content_type = kProto};
  }
  google::protobuf::util::JsonPrintOptions options;
  // A script looks for "converged": false, and for a count of 0.
  options.always_print_primitive_fields = true;
  std::string json;
  const auto status = google::protobuf::util::MessageToJsonString(response, &json, options);
  if (!status.ok()) return ToError(absl::InternalError(status.ToString()));
  return {.body = json + "\n", .content_type = kJson};
}

HttpResponse ConnectDialect::ToError(const absl::Status& error) const {
  const nlohmann::json body = {
      {"code", absl::IsCancelled(error)
                   ? "canceled"
                   : absl::AsciiStrToLower(absl::StatusCodeToString(error.code()))},
      {"message", std::string(error.message())}};
  // A message may quote bytes that are no UTF-8.
  return {.status = HttpStatusOf(error.code()),
          .body = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n",
          .content_type = kJson};
}

}  // namespace slipstream::node
