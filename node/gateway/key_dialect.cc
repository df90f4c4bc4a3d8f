#include "node/gateway/key_dialect.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "node/gateway/key_query.h"
#include "node/gateway/list_json.h"
#include "node/http/entity_tags.h"
#include "node/service/command_run.h"
#include "node/wire/wire_values.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {
namespace {

using google::protobuf::DynamicCastToGenerated;

// What a path begins with. The rest of it is a key, or a prefix of keys.
constexpr absl::string_view kValuePath = "/v1/kv/";
constexpr absl::string_view kIncrementPath = "/v1/increment/";
constexpr absl::string_view kTouchPath = "/v1/touch/";
constexpr absl::string_view kListPath = "/v1/list/";

constexpr absl::string_view kLevelForm = "level=LEVEL";
constexpr absl::string_view kTokenForm = "token=TOKEN";
constexpr absl::string_view kTtlForm = "ttl=DURATION";
constexpr absl::string_view kBehindForm = "allow_behind=true";

// Returns which of those paths `request` has; empty if none.
absl::string_view RouteOf(const HttpRequest& request) {
  for (const absl::string_view route : {kValuePath, kIncrementPath, kTouchPath, kListPath}) {
    if (absl::StartsWith(request.path, route)) return route;
  }
  return "";
}

absl::StatusOr<KeyQuery> QueryOf(const HttpRequest& request) {
  const absl::string_view route = RouteOf(request);
  if (route == kListPath) {
    return ReadKeyQuery(request.query,
                        {"limit=COUNT", "page_token=PAGE", "values=true", kTokenForm, kBehindForm});
  }
  if (route == kIncrementPath) {
    return ReadKeyQuery(request.query, {"by=NUMBER", kTtlForm, "must_exist=true", kLevelForm,
                                        kTokenForm, kBehindForm});
  }
  if (route == kTouchPath || request.method == "PUT") {
    return ReadKeyQuery(request.query, {kTtlForm, kLevelForm, kTokenForm, kBehindForm});
  }
  return ReadKeyQuery(request.query, {kLevelForm, kTokenForm, kBehindForm});
}

bool HasCondition(const HttpRequest& request) {
  return request.headers.contains("if-match") || request.headers.contains("if-none-match");
}

// Of a write with If-Match or If-None-Match.
absl::StatusOr<v1::Precondition> PreconditionOf(const HttpRequest& request,
                                                const std::string& key) {
  v1::Precondition precondition;
  precondition.set_key(key);
  const absl::string_view tag = request.Header("if-match");
  if (request.headers.contains("if-none-match")) {
    if (request.Header("if-none-match") != "*" || request.headers.contains("if-match")) {
      return InvalidRequest("If-None-Match takes * alone, and no If-Match beside it");
    }
    precondition.set_present(false);
  } else if (tag == "*") {
    precondition.set_present(true);
  } else {
    const absl::StatusOr<base::Version> version =
        base::ParseVersion(absl::StripSuffix(absl::StripPrefix(tag, "\""), "\""));
    if (!version.ok()) return InvalidRequest("If-Match takes * or one version, as an ETag has it");
    *precondition.mutable_version() = ToProto(*version);
  }
  return precondition;
}

// OK if the conditions of a read, which are judged when the answer is there, can be understood.
absl::Status CheckReadConditions(const HttpRequest& request) {
  for (const char* header : {"If-Match", "If-None-Match"}) {
    if (ParseEntityTags(request.Header(absl::AsciiStrToLower(header))).has_value()) continue;
    return InvalidRequest(absl::StrCat(header, " takes * or versions, as ETags have them"));
  }
  return absl::OkStatus();
}

// Returns the status of a read that has found `version`: RFC 9110, 13.2.2. Of a request that has
// passed CheckReadConditions.
int StatusOfRead(const HttpRequest& request, const base::Version& version) {
  const auto has_version = [text = base::ToString(version)](const std::vector<std::string>& tags) {
    return std::any_of(tags.begin(), tags.end(),
                       [&](const std::string& tag) { return absl::EqualsIgnoreCase(tag, text); });
  };
  if (request.headers.contains("if-match")) {
    const EntityTags wanted = ParseEntityTags(request.Header("if-match")).value();
    if (!wanted.is_any && !has_version(wanted.strong)) return 412;
  }
  const EntityTags known = ParseEntityTags(request.Header("if-none-match")).value();
  return known.is_any || has_version(known.strong) || has_version(known.weak) ? 304 : 200;
}

template <typename Request>
GrpcCall CallOf(const char* method, const KeyQuery& query, Request request) {
  if constexpr (requires { request.level(); }) request.set_level(query.level);
  if constexpr (requires { request.ttl(); }) {
    if (query.ttl.has_value()) *request.mutable_ttl() = *query.ttl;
  }
  if constexpr (requires { request.allow_behind(); }) request.set_allow_behind(query.allow_behind);
  request.set_token(query.token);
  return {
      .method =
          Request::descriptor()->file()->FindServiceByName("KvService")->FindMethodByName(method),
      .request = std::make_unique<Request>(std::move(request))};
}

template <typename Request>
Request RequestFor(const std::string& key) {
  Request request;
  request.set_key(key);
  return request;
}

absl::StatusOr<GrpcCall> ValueCall(const HttpRequest& request, const std::string& key,
                                   const KeyQuery& query) {
  const bool puts = request.method == "PUT";
  if (!puts && request.method != "DELETE") {
    SLIP_RETURN_IF_ERROR(CheckReadConditions(request));
    return CallOf("Get", query, RequestFor<v1::GetRequest>(key));
  }
  if (request.headers.contains("content-range")) {
    return InvalidRequest("a value is written whole: leave out Content-Range");
  }
  if (HasCondition(request)) {
    v1::TransactRequest transact;
    SLIP_ASSIGN_OR_RETURN(*transact.add_preconditions(), PreconditionOf(request, key));
    v1::Operation& operation = *transact.add_operations();
    operation.set_kind(puts ? v1::OPERATION_KIND_PUT : v1::OPERATION_KIND_DELETE);
    operation.set_key(key);
    if (puts) operation.set_value(request.body);
    if (query.ttl.has_value()) *operation.mutable_ttl() = *query.ttl;
    return CallOf("Transact", query, std::move(transact));
  }
  if (!puts) return CallOf("Delete", query, RequestFor<v1::DeleteRequest>(key));
  auto put = RequestFor<v1::PutRequest>(key);
  put.set_value(request.body);
  return CallOf("Put", query, std::move(put));
}

GrpcCall IncrementCall(const std::string& key, const KeyQuery& query) {
  auto increment = RequestFor<v1::IncrementRequest>(key);
  if (query.by.has_value()) increment.set_by(*query.by);
  increment.set_must_exist(query.must_exist);
  return CallOf("Increment", query, std::move(increment));
}

absl::StatusOr<GrpcCall> TouchCall(const std::string& key, const KeyQuery& query) {
  // A parameter that was forgotten must not keep a session for ever.
  if (!query.has_ttl) {
    return InvalidRequest("a touch needs ttl=DURATION, or ttl=none to keep the key for ever");
  }
  return CallOf("Touch", query, RequestFor<v1::TouchRequest>(key));
}

v1::ListDetail DetailOf(const KeyQuery& query) {
  return query.values ? v1::LIST_DETAIL_VALUES : v1::LIST_DETAIL_VERSIONS;
}

GrpcCall ListCall(const std::string& prefix, const KeyQuery& query) {
  v1::ListRequest list;
  list.mutable_range()->set_prefix(prefix);
  list.set_limit(query.limit);
  list.set_detail(DetailOf(query));
  list.set_page_token(query.page_token);
  return CallOf("List", query, std::move(list));
}

HttpResponse AnswerWith(const v1::Version& version, const std::string& token,
                        uint64_t expires_at_ms = 0) {
  const std::string text = base::ToString(FromProto(version));
  HttpResponse answer{
      .body = text + "\n",
      .headers = {{"ETag", absl::StrCat("\"", text, "\"")}, {"Slipstream-Token", token}}};
  if (expires_at_ms != 0) answer.headers["Slipstream-Expires-At-Ms"] = absl::StrCat(expires_at_ms);
  return answer;
}

template <typename Response>
HttpResponse AnswerWrite(const Response& response, const v1::Version& version,
                         uint64_t expires_at_ms = 0) {
  HttpResponse answer = AnswerWith(version, response.token(), expires_at_ms);
  if (!response.superseded().empty()) answer.headers["Slipstream-Superseded"] = "true";
  return answer;
}

HttpResponse WrongMethod(const HttpRequest& request, const char* allowed, const char* advice) {
  return {.status = 405,
          .body = absl::StrCat(RouteOf(request), " takes ", allowed, ", not ", request.method,
                               advice, "\n"),
          .headers = {{"Allow", allowed}}};
}

HttpResponse AnswerRead(const HttpRequest& request, const v1::GetResponse& got) {
  HttpResponse answer = AnswerWith(got.version(), got.token(), got.expires_at_ms());
  answer.status = StatusOfRead(request, FromProto(got.version()));
  if (answer.status == 412) {
    answer.body = absl::StrCat("If-Match does not hold: the key has the version ", answer.body);
    answer.headers["Slipstream-Reason"] = std::string(base::kReasonTransactionConflict);
    return answer;
  }
  answer.body = answer.status == 304 ? "" : got.value();
  answer.content_type = "application/octet-stream";
  return answer;
}

}  // namespace

bool KeyDialect::Covers(const HttpRequest& request) const { return !RouteOf(request).empty(); }

absl::optional<HttpResponse> KeyDialect::Reject(const HttpRequest& request) const {
  const absl::string_view route = RouteOf(request);
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (route == kListPath) {
    if (reads) return absl::nullopt;
    return WrongMethod(request, "GET, HEAD", "");
  }
  if (route != kValuePath) {
    if (request.method == "POST") return absl::nullopt;
    return WrongMethod(request, "POST", "; curl does that with -X POST");
  }
  const bool has_body = !request.body.empty() || request.headers.contains("content-length") ||
                        request.headers.contains("transfer-encoding");
  if (request.method == "PUT" && !has_body) {
    return HttpResponse{.status = 411, .body = "a PUT needs a value: curl -d VALUE, or -d ''\n"};
  }
  if (reads || request.method == "PUT" || request.method == "DELETE") return absl::nullopt;
  return WrongMethod(request, "GET, HEAD, PUT, DELETE", "; curl writes with -X PUT");
}

absl::StatusOr<GrpcCall> KeyDialect::ToCall(const HttpRequest& request) const {
  const absl::string_view route = RouteOf(request);
  SLIP_ASSIGN_OR_RETURN(const std::string key,
                        PercentDecode(absl::StripPrefix(request.path, route)));
  SLIP_ASSIGN_OR_RETURN(const KeyQuery query, QueryOf(request));
  // Some libraries send an empty object with every request.
  if (request.method != "PUT" && !request.body.empty() && request.body != "{}") {
    return InvalidRequest("only PUT takes a body; all parameters stand in the query");
  }
  if (route == kValuePath) return ValueCall(request, key, query);
  if (HasCondition(request)) {
    return InvalidRequest(absl::StrCat("only ", kValuePath, "KEY takes a condition"));
  }
  if (route == kIncrementPath) return IncrementCall(key, query);
  if (route == kTouchPath) return TouchCall(key, query);
  return ListCall(key, query);
}

HttpResponse KeyDialect::ToAnswer(const HttpRequest& request,
                                  const google::protobuf::Message& response) const {
  if (const auto* put = DynamicCastToGenerated<v1::PutResponse>(&response)) {
    return AnswerWrite(*put, put->version());
  }
  if (const auto* deleted = DynamicCastToGenerated<v1::DeleteResponse>(&response)) {
    return AnswerWrite(*deleted, deleted->version());
  }
  if (const auto* written = DynamicCastToGenerated<v1::TransactResponse>(&response)) {
    return AnswerWrite(*written, written->versions(0));
  }
  if (const auto* touched = DynamicCastToGenerated<v1::TouchResponse>(&response)) {
    return AnswerWrite(*touched, touched->version(), touched->expires_at_ms());
  }
  if (const auto* sum = DynamicCastToGenerated<v1::IncrementResponse>(&response)) {
    HttpResponse answer = AnswerWrite(*sum, sum->version(), sum->expires_at_ms());
    answer.body = absl::StrCat(sum->value(), "\n");
    return answer;
  }
  if (const auto* page = DynamicCastToGenerated<v1::ListResponse>(&response)) {
    return {.body = ListJsonOf(*page, DetailOf(QueryOf(request).value())),
            .content_type = "application/json",
            .headers = {{"Slipstream-Token", page->token()}}};
  }
  return AnswerRead(request, *DynamicCastToGenerated<v1::GetResponse>(&response));
}

HttpResponse KeyDialect::ToError(const absl::Status& error) const {
  const std::string reason = base::ReasonOf(error);
  int status = HttpStatusOf(error.code());
  if (reason == base::kReasonTransactionConflict) status = 412;
  // The request is right, but does not fit what the key holds.
  if (reason == kReasonNotANumber || reason == kReasonNumberOverflow) status = 409;
  // gRPC gives no reason when it refuses a message for its length.
  const bool is_too_long =
      absl::IsResourceExhausted(error) && absl::StrContains(error.message(), "larger than max");
  if (is_too_long || reason == base::kReasonValueSize || reason == base::kReasonBatchSize) {
    status = 413;
  }
  if (reason == base::kReasonDiskFull) status = 507;
  // Another node may have the key, and this one may be healed. Proxies try again after a 503.
  if (reason == base::kReasonRecordDamaged) status = 503;
  return {.status = status,
          .body = absl::StrCat(error.message(), reason.empty() ? "" : " (" + reason + ")", "\n")};
}

}  // namespace slipstream::node
