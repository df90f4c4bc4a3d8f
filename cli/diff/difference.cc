#include "cli/diff/difference.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "cli/terminal/text.h"
#include "cli/transfer/item_json.h"
#include "storage/entry.h"

namespace slipstream::cli {
namespace {

const char* KindOf(const Difference& difference) {
  if (!difference.b.has_value()) return "only in A";
  if (!difference.a.has_value()) return "only in B";
  if (difference.a->version == difference.b->version) return "mismatch";
  return difference.a->version > difference.b->version ? "newer in A" : "newer in B";
}

Json StateJson(const std::optional<KeyState>& state) {
  Json json;
  if (!state.has_value()) return json;
  json["version"] = base::ToString(state->version);
  json["value_digest"] = absl::BytesToHexString(state->value_digest);
  AddExpiry(state->expires_at_ms, json);
  return json;
}

}  // namespace

bool DropExpired(absl::Time now, Difference& difference) {
  for (std::optional<KeyState>* state : {&difference.a, &difference.b}) {
    if (state->has_value() && storage::IsExpired((*state)->expires_at_ms, now)) state->reset();
  }
  return difference.a != difference.b;
}

std::string DifferenceLine(const Difference& difference) {
  const auto& [key_id, key, a, b] = difference;
  const bool has_same_value = a.has_value() && b.has_value() && a->value_digest == b->value_digest;
  return absl::StrCat(KindOf(difference), "\t", Escape(key),
                      has_same_value ? "\tsame value\n" : "\n");
}

Json DifferenceJson(const Difference& difference) {
  Json json;
  AddKey(difference.key, json);
  json["a"] = StateJson(difference.a);
  json["b"] = StateJson(difference.b);
  return json;
}

}  // namespace slipstream::cli
