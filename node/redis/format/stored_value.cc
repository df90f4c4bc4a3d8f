#include "node/redis/format/stored_value.h"

#include <array>
#include <bit>
#include <cmath>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/coding.h"
#include "base/status_macros.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kTagBytes = kEmptyCopy.size();
constexpr absl::string_view kTagStart = kEmptyCopy.substr(0, kTagBytes - 1);
constexpr absl::string_view kTagLetters = "hslz";  // In the order of Type, from kHash on.

size_t WordsPerElement(Type type) {
  return type == Type::kHash || type == Type::kSortedSet ? 2 : 1;
}

absl::Status MalformedCollection() {
  return absl::DataLossError("the value has the tag of a Redis type, but not its form");
}

std::string BeginValue(Type type, size_t element_count) {
  return absl::StrCat(kTagStart, kTagLetters.substr(static_cast<size_t>(type) - 1, 1), "*",
                      element_count * WordsPerElement(type), "\r\n");
}

void AppendWord(absl::string_view word, std::string& value) {
  Reply(&value, Protocol::kResp2).Bulk(word);
}

// Takes what BeginValue has written off `value`, and returns the number of elements.
absl::StatusOr<size_t> ConsumeHead(absl::string_view& value) {
  const Type type = TypeOf(value);
  if (type == Type::kString || type == Type::kUnknown) return MalformedCollection();
  value.remove_prefix(kTagBytes);
  if (!absl::ConsumePrefix(&value, "*")) return MalformedCollection();
  const size_t word_count = ParseInteger(ConsumeLine(value).value_or("")).value_or(-1);
  if (word_count > value.size() || word_count % WordsPerElement(type) != 0)
    return MalformedCollection();
  return word_count / WordsPerElement(type);
}

enum class Visited { kGoOn, kStop, kMalformed };

// Calls `visit` with the two words of each element. The second is empty if the type has none.
template <typename Visit>
absl::Status VisitElements(absl::string_view value, Visit visit) {
  const bool has_pairs = WordsPerElement(TypeOf(value)) == 2;
  SLIP_ASSIGN_OR_RETURN(size_t count, ConsumeHead(value));
  for (; count > 0; --count) {
    const absl::optional<absl::string_view> first = ConsumeBulk(value);
    const absl::optional<absl::string_view> second = has_pairs ? ConsumeBulk(value) : "";
    const Visited visited = first && second ? visit(*first, *second) : Visited::kMalformed;
    if (visited == Visited::kMalformed) return MalformedCollection();
    if (visited == Visited::kStop) return absl::OkStatus();
  }
  return value.empty() ? absl::OkStatus() : MalformedCollection();
}

absl::optional<double> DecodeScore(absl::string_view word) {
  if (word.size() != sizeof(double)) return absl::nullopt;
  const auto score = std::bit_cast<double>(base::LoadLittle<uint64_t>(word.data()));
  return std::isnan(score) ? absl::nullopt : absl::make_optional(score);
}

}  // namespace

Type TypeOf(absl::string_view value) {
  if (!absl::ConsumePrefix(&value, kTagStart)) return Type::kString;
  const size_t index = value.empty() ? value.npos : kTagLetters.find(value[0]);
  return index == value.npos ? Type::kUnknown : static_cast<Type>(index + 1);
}

absl::string_view NameOf(Type type) {
  constexpr std::array kNames = {"string", "hash", "set", "list", "zset", "unknown"};
  return kNames[static_cast<size_t>(type)];
}

std::string EncodeCollection(Type type, const Collection& collection) {
  std::string value = BeginValue(type, collection.size());
  for (const auto& [field, content] : collection) {
    AppendWord(field, value);
    if (type == Type::kHash) AppendWord(content, value);
  }
  return value;
}

std::string EncodeList(const List& list) {
  std::string value = BeginValue(Type::kList, list.size());
  for (const absl::string_view element : list) AppendWord(element, value);
  return value;
}

std::string EncodeSortedSet(const SortedSet& set) {
  std::string value = BeginValue(Type::kSortedSet, set.size());
  for (const auto& [score, member] : set) {
    char bytes[sizeof(score)];
    base::StoreLittle(std::bit_cast<uint64_t>(score), bytes);
    AppendWord(member, value);
    AppendWord({bytes, sizeof(bytes)}, value);
  }
  return value;
}

absl::StatusOr<Collection> DecodeCollection(absl::string_view value) {
  if (TypeOf(value) != Type::kHash && TypeOf(value) != Type::kSet) return MalformedCollection();
  Collection collection;
  const auto add = [&collection](absl::string_view field, absl::string_view content) {
    if (!collection.empty() && field <= collection.rbegin()->first) return Visited::kMalformed;
    collection.emplace_hint(collection.end(), field, content);
    return Visited::kGoOn;
  };
  SLIP_RETURN_IF_ERROR(VisitElements(value, add));
  return collection;
}

absl::StatusOr<List> DecodeList(absl::string_view value) {
  if (TypeOf(value) != Type::kList) return MalformedCollection();
  List list;
  const auto add = [&list](absl::string_view element, absl::string_view) {
    list.push_back(element);
    return Visited::kGoOn;
  };
  SLIP_RETURN_IF_ERROR(VisitElements(value, add));
  return list;
}

absl::StatusOr<SortedSet> DecodeSortedSet(absl::string_view value) {
  if (TypeOf(value) != Type::kSortedSet) return MalformedCollection();
  SortedSet set;
  const auto add = [&set](absl::string_view member, absl::string_view word) {
    const absl::optional<double> score = DecodeScore(word);
    if (!score.has_value() || !(set.empty() || set.back() < Scored{*score, member}))
      return Visited::kMalformed;
    set.push_back({*score, member});
    return Visited::kGoOn;
  };
  SLIP_RETURN_IF_ERROR(VisitElements(value, add));
  return set;
}

absl::StatusOr<size_t> CountElements(absl::string_view value) { return ConsumeHead(value); }

absl::StatusOr<absl::optional<absl::string_view>> FindField(absl::string_view value,
                                                            absl::string_view field) {
  absl::optional<absl::string_view> found;
  const auto compare = [&found, field](absl::string_view each, absl::string_view content) {
    if (each < field) return Visited::kGoOn;
    if (each == field) found = content;
    return Visited::kStop;
  };
  SLIP_RETURN_IF_ERROR(VisitElements(value, compare));
  return found;
}

absl::StatusOr<absl::optional<double>> FindScore(absl::string_view value,
                                                 absl::string_view member) {
  absl::optional<double> found;
  const auto compare = [&found, member](absl::string_view each, absl::string_view word) {
    if (each != member) return Visited::kGoOn;
    found = DecodeScore(word);
    return found.has_value() ? Visited::kStop : Visited::kMalformed;
  };
  SLIP_RETURN_IF_ERROR(VisitElements(value, compare));
  return found;
}

}  // namespace slipstream::node::redis
