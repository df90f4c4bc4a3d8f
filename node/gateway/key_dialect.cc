#include "node/gateway/key_dialect.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/arguments.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "node/http/entity_tags.h"
#include "node/rpc/grpc_consistency.h"
#include "node/wire/wire_values.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {
namespace {

using google::protobuf::DynamicCastToGenerated;

constexpr absl::string_view kPrefix = "/v1/kv/";

absl::StatusOr<std::string> PercentDecode(absl::string_view text) {
  std::string bytes;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      bytes += text[i];
      continue;
    }
    const absl::string_view digits = text.substr(i + 1, 2);
    if (digits.size() != 2 || !absl::ascii_isxdigit(digits[0]) ||
        !absl::ascii_isxdigit(digits[1])) {
      return InvalidRequest("a % in a key needs two hexadecimal digits; the sign itself is %25");
    }
    bytes += absl::HexStringToBytes(digits);
    i += digits.size();
  }
  return bytes;
}

// What a request says beside its operation.
struct Query {
  v1::Level level = v1::LEVEL_UNSPECIFIED;
  std::string token;
};

absl::Status ReadTtl(absl::string_view text, v1::Operation& operation) {
  const absl::StatusOr<absl::Duration> ttl = base::ParseDuration(text);
  if (!ttl.ok()) return InvalidRequest(absl::StrCat("ttl: ", ttl.status().message()));
  absl::Duration rest;
  operation.mutable_ttl()->set_seconds(absl::IDivDuration(*ttl, absl::Seconds(1), &rest));
  operation.mutable_ttl()->set_nanos(static_cast<int>(absl::ToInt64Nanoseconds(rest)));
  return absl::OkStatus();
}

// What is not understood is refused: it may be the rest of a key, or a time to live with a typo.
absl::StatusOr<Query> ReadQuery(absl::string_view text, v1::Operation& operation) {
  Query query;
  std::map<absl::string_view, absl::string_view> parts;  // By their names.
  for (absl::string_view part : absl::StrSplit(text, '&', absl::SkipEmpty())) {
    const absl::string_view name = part.substr(0, part.find('='));
    if (parts.emplace(name, part).first->second != part) {
      return InvalidRequest(absl::StrCat(name, ": is given twice, with different values"));
    }
    if (absl::ConsumePrefix(&part, "level=")) {
      const absl::optional<gossip::Level> level = gossip::LevelNamed(part);
      if (!level.has_value()) return InvalidRequest("level: is none of one, quorum, all");
      query.level = ToProto(*level);
    } else if (absl::ConsumePrefix(&part, "token=")) {
      query.token = std::string(part);
      SLIP_RETURN_IF_ERROR(
          gossip::ParseToken(part).status());  // Other bytes may be no string of Protobuf.
    } else if (operation.kind() == v1::OPERATION_KIND_PUT && absl::ConsumePrefix(&part, "ttl=")) {
      SLIP_RETURN_IF_ERROR(ReadTtl(part, operation));
    } else {
      return InvalidRequest(
          "a query has level=LEVEL, token=TOKEN, and for PUT ttl=DURATION; a ? in a key is %3F");
    }
  }
  return query;
}

absl::StatusOr<v1::Operation> OperationOf(const HttpRequest& request) {
  v1::Operation operation;
  SLIP_ASSIGN_OR_RETURN(*operation.mutable_key(),
                        PercentDecode(absl::StripPrefix(request.path, kPrefix)));
  if (request.method == "PUT") {
    operation.set_kind(v1::OPERATION_KIND_PUT);
    operation.set_value(request.body);
  } else {
    operation.set_kind(request.method == "DELETE" ? v1::OPERATION_KIND_DELETE
                                                  : v1::OPERATION_KIND_GET);
  }
  return operation;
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
GrpcCall CallOf(const char* method, const Query& query, Request request) {
  request.set_level(query.level);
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

HttpResponse AnswerWith(const v1::Version& version, const std::string& token) {
  const std::string text = base::ToString(FromProto(version));
  return {.body = text + "\n",
          .headers = {{"ETag", absl::StrCat("\"", text, "\"")}, {"Slipstream-Token", token}}};
}

HttpResponse AnswerRead(const HttpRequest& request, const v1::GetResponse& got) {
  HttpResponse answer = AnswerWith(got.version(), got.token());
  if (got.expires_at_ms() != 0) {
    answer.headers["Slipstream-Expires-At-Ms"] = absl::StrCat(got.expires_at_ms());
  }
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

bool KeyDialect::Covers(const HttpRequest& request) const {
  return absl::StartsWith(request.path, kPrefix);
}

absl::optional<HttpResponse> KeyDialect::Reject(const HttpRequest& request) const {
  const bool has_body = !request.body.empty() || request.headers.contains("content-length") ||
                        request.headers.contains("transfer-encoding");
  if (request.method == "PUT" && !has_body) {
    return HttpResponse{.status = 411, .body = "a PUT needs a value: curl -d VALUE, or -d ''\n"};
  }
  for (const absl::string_view method : {"GET", "HEAD", "PUT", "DELETE"}) {
    if (request.method == method) return absl::nullopt;
  }
  return HttpResponse{.status = 405,
                      .body = absl::StrCat("a key takes GET, HEAD, PUT and DELETE, not ",
                                           request.method, "; curl writes with -X PUT\n"),
                      .headers = {{"Allow", "GET, HEAD, PUT, DELETE"}}};
}

absl::StatusOr<GrpcCall> KeyDialect::ToCall(const HttpRequest& request) const {
  SLIP_ASSIGN_OR_RETURN(v1::Operation operation, OperationOf(request));
  SLIP_ASSIGN_OR_RETURN(const Query query, ReadQuery(request.query, operation));
  // Some libraries send an empty object with every request.
  if (operation.kind() != v1::OPERATION_KIND_PUT && !request.body.empty() && request.body != "{}") {
    return InvalidRequest("only PUT takes a body; a level and a token stand in the query");
  }
  if (operation.kind() == v1::OPERATION_KIND_GET) {
    SLIP_RETURN_IF_ERROR(CheckReadConditions(request));
    return CallOf("Get", query, RequestFor<v1::GetRequest>(operation.key()));
  }
  if (request.headers.contains("content-range")) {
    return InvalidRequest("a value is written whole: leave out Content-Range");
  }
  if (request.headers.contains("if-match") || request.headers.contains("if-none-match")) {
    v1::TransactRequest transact;
    SLIP_ASSIGN_OR_RETURN(*transact.add_preconditions(), PreconditionOf(request, operation.key()));
    *transact.add_operations() = std::move(operation);
    return CallOf("Transact", query, std::move(transact));
  }
  if (operation.kind() == v1::OPERATION_KIND_DELETE) {
    return CallOf("Delete", query, RequestFor<v1::DeleteRequest>(operation.key()));
  }
  auto put = RequestFor<v1::PutRequest>(operation.key());
  put.set_value(std::move(*operation.mutable_value()));
  if (operation.has_ttl()) *put.mutable_ttl() = operation.ttl();
  return CallOf("Put", query, std::move(put));
}

HttpResponse KeyDialect::ToAnswer(const HttpRequest& request,
                                  const google::protobuf::Message& response) const {
  if (const auto* put = DynamicCastToGenerated<v1::PutResponse>(&response)) {
    return AnswerWith(put->version(), put->token());
  }
  if (const auto* deleted = DynamicCastToGenerated<v1::DeleteResponse>(&response)) {
    return AnswerWith(deleted->version(), deleted->token());
  }
  if (const auto* written = DynamicCastToGenerated<v1::TransactResponse>(&response)) {
    return AnswerWith(written->versions(0), written->token());
  }
  return AnswerRead(request, *DynamicCastToGenerated<v1::GetResponse>(&response));
}

HttpResponse KeyDialect::ToError(const absl::Status& error) const {
  const std::string reason = base::ReasonOf(error);
  int status = HttpStatusOf(error.code());
  if (reason == base::kReasonTransactionConflict) status = 412;
  // gRPC gives no reason when it refuses a message for its length.
  const bool is_too_long =
      absl::IsResourceExhausted(error) && absl::StrContains(error.message(), "larger than max");
  if (is_too_long || reason == base::kReasonValueSize || reason == base::kReasonBatchSize) {
    status = 413;
  }
  if (reason == base::kReasonDiskFull) status = 507;
  return {.status = status,
          .body = absl::StrCat(error.message(), reason.empty() ? "" : " (" + reason + ")", "\n")};
}

}  // namespace slipstream::node
