#include "node/redis/format/stored_value.h"

#include <array>
#include <cmath>

#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "node/redis/format/elements.h"

namespace slipstream::node::redis {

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
  for (const Scored& scored : set) AppendScored(scored, value);
  return value;
}

absl::string_view EmptyValue(Type type) {
  static const auto* const kValues =
      new std::array{BeginValue(Type::kHash, 0), BeginValue(Type::kSet, 0),
                     BeginValue(Type::kList, 0), BeginValue(Type::kSortedSet, 0)};
  return kValues->at(static_cast<size_t>(type) - 1);
}

absl::StatusOr<Collection> DecodeCollection(absl::string_view value) {
  if (TypeOf(value) != Type::kHash && TypeOf(value) != Type::kSet) return MalformedCollection();
  Collection collection;
  const auto add = [&collection](const Element& element) {
    if (!collection.empty() && element.name <= collection.rbegin()->first)
      return Visited::kMalformed;
    collection.emplace_hint(collection.end(), element.name, element.content);
    return Visited::kGoOn;
  };
  SLIP_RETURN_IF_ERROR(VisitElements(value, add));
  return collection;
}

absl::StatusOr<List> DecodeList(absl::string_view value) {
  if (TypeOf(value) != Type::kList) return MalformedCollection();
  List list;
  const auto add = [&list](const Element& element) {
    list.push_back(element.name);
    return Visited::kGoOn;
  };
  SLIP_RETURN_IF_ERROR(VisitElements(value, add));
  return list;
}

absl::StatusOr<SortedSet> DecodeSortedSet(absl::string_view value) {
  if (TypeOf(value) != Type::kSortedSet) return MalformedCollection();
  SortedSet set;
  const auto add = [&set](const Element& element) {
    const Scored scored{DecodeScore(element.content), element.name};
    if (std::isnan(scored.score) || !(set.empty() || set.back() < scored))
      return Visited::kMalformed;
    set.push_back(scored);
    return Visited::kGoOn;
  };
  SLIP_RETURN_IF_ERROR(VisitElements(value, add));
  return set;
}

absl::StatusOr<size_t> CountElements(absl::string_view value) { return ConsumeHead(value); }

absl::StatusOr<absl::optional<absl::string_view>> FindField(absl::string_view value,
                                                            absl::string_view field) {
  absl::optional<absl::string_view> found;
  const auto compare = [&found, field](const Element& element) {
    if (element.name < field) return Visited::kGoOn;
    if (element.name == field) found = element.content;
    return Visited::kStop;
  };
  SLIP_RETURN_IF_ERROR(VisitElements(value, compare));
  return found;
}

absl::Status FindScores(absl::string_view value, ScoresByMember& scores) {
  if (scores.empty()) return absl::OkStatus();
  size_t missing_count = scores.size();
  // Most commands name one member, and comparing is quicker than hashing.
  const auto first = scores.begin();
  return VisitElements(value, [&](const Element& element) {
    if (scores.size() == 1 && element.name != first->first) return Visited::kGoOn;
    const auto found = scores.find(element.name);
    if (found == scores.end()) return Visited::kGoOn;
    found->second = DecodeScore(element.content);
    if (std::isnan(*found->second)) return Visited::kMalformed;
    return --missing_count == 0 ? Visited::kStop : Visited::kGoOn;
  });
}

}  // namespace slipstream::node::redis
