#include "cli/redis/port_rules.h"

#include "absl/status/statusor.h"
#include "absl/strings/strip.h"

namespace slipstream::cli {

PortRules PortRulesOf(const v1::StatusResponse& status) {
  using node::redis::KeyRules;
  const v1::RedisStatus& port = status.redis();
  const absl::StatusOr<KeyRules> told = KeyRules::Parse({port.keys(), port.databases()});
  if (!told.ok()) return {.rules = *KeyRules::Parse({"*=session"})};
  return {.rules = *told, .is_told = true, .writes_lists = port.writes_lists()};
}

std::optional<absl::string_view> RedisNameOf(absl::string_view key,
                                             const node::redis::KeyRules& rules) {
  for (const auto& [number, prefix] : rules.databases()) {
    if (absl::ConsumePrefix(&key, prefix)) return key;
  }
  return std::nullopt;
}

}  // namespace slipstream::cli
