#include "node/gateway/list_json.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/strip.h"
#include "base/version.h"
#include "nlohmann/json.hpp"
#include "node/wire/wire_values.h"

namespace slipstream::node {
namespace {

using Json = nlohmann::ordered_json;

// Asks the writer of JSON itself, which ends the process over a string that it takes for no UTF-8.
bool IsUtf8(const std::string& bytes) {
  const Json text = bytes;
  return text.dump(-1, ' ', false, Json::error_handler_t::ignore) ==
         text.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Json ItemJson(const v1::ScanResponse::Item& item, v1::ListDetail detail) {
  Json json;
  if (IsUtf8(item.key())) {
    json["key"] = item.key();
  } else {
    json["key"] = absl::Base64Escape(item.key());
    json["key_encoding"] = "base64";
  }
  if (detail == v1::LIST_DETAIL_VALUES) {
    const bool is_text = IsUtf8(item.value());
    json["value"] = is_text ? item.value() : absl::Base64Escape(item.value());
    json["encoding"] = is_text ? "utf8" : "base64";
  }
  json["version"] = base::ToString(FromProto(item.version()));
  if (item.expires_at_ms() != 0) json["expires_at_ms"] = item.expires_at_ms();
  return json;
}

}  // namespace

std::string ListJsonOf(const v1::ListResponse& page, v1::ListDetail detail) {
  Json items = Json::array();
  for (const v1::ScanResponse::Item& item : page.items()) items.push_back(ItemJson(item, detail));
  Json json;
  json["items"] = std::move(items);
  json["next_page_token"] = absl::WebSafeBase64Escape(page.next_page_token());
  if (page.has_incomplete()) {
    const v1::Incomplete& incomplete = page.incomplete();
    const std::string cause = absl::AsciiStrToLower(v1::Incomplete::Cause_Name(incomplete.cause()));
    json["incomplete"] = {{"cause", std::string(absl::StripPrefix(cause, "cause_"))},
                          {"keys_missing", incomplete.keys_missing()},
                          {"message", incomplete.message()}};
  }
  return json.dump() + "\n";
}

}  // namespace slipstream::node
