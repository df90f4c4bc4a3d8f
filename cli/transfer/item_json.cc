#include "cli/transfer/item_json.h"

#include <cstdint>
#include <string>

#include "base/version.h"
#include "cli/terminal/json.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

base::Version VersionOf(const v1::Version& version) {
  return {.hlc = version.hlc(), .actor = base::ActorId{version.actor()}};
}

std::string VersionText(const v1::Version& version) { return base::ToString(VersionOf(version)); }

void AddExpiry(uint64_t expires_at_ms, Json& json) {
  if (expires_at_ms != 0) json["expires_at_ms"] = expires_at_ms;
}

Json ItemJson(const v1::ScanResponse::Item& item, ItemFields fields) {
  Json json;
  AddKey(item.key(), json);
  if (fields == ItemFields::kAll) AddValue(item.value(), json);
  json["version"] = VersionText(item.version());
  AddExpiry(item.expires_at_ms(), json);
  return json;
}

}  // namespace slipstream::cli
