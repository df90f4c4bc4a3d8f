#include "node/gateway/key_query.h"

#include <algorithm>
#include <cstddef>
#include <map>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "node/gateway/dialect.h"
#include "node/rpc/grpc_consistency.h"

namespace slipstream::node {
namespace {

absl::Status ReadTtl(absl::string_view text, KeyQuery& query) {
  query.has_ttl = true;
  if (text == "none") return absl::OkStatus();
  const absl::StatusOr<absl::Duration> ttl = base::ParseDuration(text);
  if (!ttl.ok()) return InvalidRequest(absl::StrCat("ttl: ", ttl.status().message()));
  absl::Duration rest;
  query.ttl.emplace().set_seconds(absl::IDivDuration(*ttl, absl::Seconds(1), &rest));
  query.ttl->set_nanos(static_cast<int>(absl::ToInt64Nanoseconds(rest)));
  return absl::OkStatus();
}

absl::Status ReadParameter(absl::string_view name, absl::string_view value, KeyQuery& query) {
  if (name == "ttl") return ReadTtl(value, query);
  if (name == "level") {
    const absl::optional<gossip::Level> level = gossip::LevelNamed(value);
    if (!level.has_value()) return InvalidRequest("level: is none of one, quorum, all, serial");
    query.level = ToProto(*level);
  } else if (name == "token") {
    // Other bytes may be no string of Protobuf.
    SLIP_RETURN_IF_ERROR(gossip::ParseToken(value).status());
    query.token = std::string(value);
  } else if (name == "by") {
    if (!absl::SimpleAtoi(value, &query.by.emplace())) {
      return InvalidRequest("by: is no whole number of 64 bits");
    }
  } else if (name == "limit") {
    if (!absl::SimpleAtoi(value, &query.limit) || query.limit < 1 || query.limit > kListLimitMax) {
      return InvalidRequest(absl::StrCat("limit: is no number from 1 to ", kListLimitMax));
    }
  } else if (name == "page_token") {
    if (!absl::WebSafeBase64Unescape(value, &query.page_token)) {
      return InvalidRequest("page_token: is none that a list has returned; send it as it came");
    }
  } else {
    if (value != "true" && value != "false") {
      return InvalidRequest(absl::StrCat(name, ": is neither true nor false"));
    }
    bool& flag = name == "values"       ? query.values
                 : name == "must_exist" ? query.must_exist
                                        : query.allow_behind;
    flag = value == "true";
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<KeyQuery> ReadKeyQuery(absl::string_view text,
                                      absl::Span<const absl::string_view> forms) {
  KeyQuery query;
  std::map<absl::string_view, absl::string_view> parts;  // By their names.
  for (const absl::string_view part : absl::StrSplit(text, '&', absl::SkipEmpty())) {
    const absl::string_view name = part.substr(0, part.find('='));
    if (parts.emplace(name, part).first->second != part) {
      return InvalidRequest(absl::StrCat(name, ": is given twice, with different values"));
    }
    const auto is_its_form = [head = absl::StrCat(name, "=")](absl::string_view form) {
      return absl::StartsWith(form, head);
    };
    // It may be the rest of a key, or a time to live with a typo.
    if (name == part || std::none_of(forms.begin(), forms.end(), is_its_form)) {
      return InvalidRequest(absl::StrCat("the query of this request takes only ",
                                         absl::StrJoin(forms, ", "), "; a ? in a key is %3F"));
    }
    SLIP_RETURN_IF_ERROR(ReadParameter(name, part.substr(name.size() + 1), query));
  }
  return query;
}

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

}  // namespace slipstream::node
