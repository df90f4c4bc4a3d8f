#include "node/redis/format/stored_value.h"

#include <array>
#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/types/optional.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kTagBytes = kEmptyCopy.size();
constexpr absl::string_view kTagStart = kEmptyCopy.substr(0, kTagBytes - 1);

size_t WordCountOf(Type type, const Collection& collection) {
  return collection.size() * (type == Type::kHash ? 2 : 1);
}

absl::Status MalformedCollection() {
  return absl::DataLossError("the value has the tag of a hash or a set, but not its form");
}

}  // namespace

Type TypeOf(absl::string_view value) {
  if (!absl::ConsumePrefix(&value, kTagStart)) return Type::kString;
  if (absl::StartsWith(value, "h")) return Type::kHash;
  return absl::StartsWith(value, "s") ? Type::kSet : Type::kUnknown;
}

absl::string_view NameOf(Type type) {
  constexpr std::array kNames = {"string", "hash", "set", "unknown"};
  return kNames[static_cast<size_t>(type)];
}

std::string EncodeCollection(Type type, const Collection& collection) {
  std::string value = absl::StrCat(kTagStart, type == Type::kHash ? "h" : "s");
  Reply array(&value, Protocol::kResp2);
  array.Array(WordCountOf(type, collection));
  for (const auto& [field, content] : collection) {
    array.Element().Bulk(field);
    if (type == Type::kHash) array.Element().Bulk(content);
  }
  return value;
}

absl::StatusOr<Collection> DecodeCollection(absl::string_view value) {
  const Type type = TypeOf(value);
  if (type != Type::kHash && type != Type::kSet) return MalformedCollection();
  value.remove_prefix(kTagBytes);
  const absl::string_view head = ConsumeLine(value).value_or("");
  Collection collection;
  while (!value.empty()) {
    const absl::optional<absl::string_view> field = ConsumeBulk(value);
    const absl::optional<absl::string_view> content = type == Type::kHash ? ConsumeBulk(value) : "";
    if (!field.has_value() || !content.has_value()) return MalformedCollection();
    if (!collection.empty() && *field <= collection.rbegin()->first) return MalformedCollection();
    collection.emplace_hint(collection.end(), *field, *content);
  }
  if (head != absl::StrCat("*", WordCountOf(type, collection))) return MalformedCollection();
  return collection;
}

}  // namespace slipstream::node::redis
