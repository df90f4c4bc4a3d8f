#include "node/redis/format/value_edits.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "node/redis/format/elements.h"

namespace slipstream::node::redis {
namespace {

// `changes` has the encoded elements by their places in the order, and empty ones for those that
// go.
template <typename Place, typename PlaceOf>
absl::StatusOr<Edited> Splice(absl::string_view value,
                              const absl::btree_map<Place, std::string>& changes,
                              PlaceOf place_of) {
  absl::string_view uncopied = value;
  SLIP_ASSIGN_OR_RETURN(const size_t count, ConsumeHead(uncopied));
  Edited edited;
  std::vector<absl::string_view> pieces(1);  // The first is for the head.
  auto change = changes.begin();
  const auto end = changes.end();
  // Puts the next change in place of `old`, which is empty where there is no such element.
  const auto apply = [&](absl::string_view old) {
    const std::string& encoded = (change++)->second;
    pieces.push_back(uncopied.substr(0, old.begin() - uncopied.begin()));
    pieces.push_back(encoded);
    uncopied.remove_prefix(old.end() - uncopied.begin());
    edited.added_count += old.empty() && !encoded.empty();
    edited.removed_count += !old.empty() && encoded.empty();
  };
  const auto visit = [&](const Element& element) {
    const Place place = place_of(element);
    while (change != end && !(place < change->first)) {
      const bool is_before = change->first < place;
      apply(is_before ? element.encoded.substr(0, 0) : element.encoded);
      if (!is_before) break;
    }
    return change == end ? Visited::kStop : Visited::kGoOn;
  };
  SLIP_RETURN_IF_ERROR(VisitElements(value, visit));
  while (change != end) apply(value.substr(value.size()));
  const std::string head =
      BeginValue(TypeOf(value), count + edited.added_count - edited.removed_count);
  pieces.front() = head;
  pieces.push_back(uncopied);
  edited.value = absl::StrJoin(pieces, "");
  return edited;
}

}  // namespace

absl::StatusOr<Edited> ChangeFields(absl::string_view value, const FieldChanges& changes) {
  absl::btree_map<absl::string_view, std::string> encoded;
  for (const auto& [field, content] : changes) {
    std::string& element = encoded[field];
    if (!content.has_value()) continue;
    AppendWord(field, element);
    if (TypeOf(value) == Type::kHash) AppendWord(*content, element);
  }
  return Splice(value, encoded, [](const Element& element) { return element.name; });
}

absl::StatusOr<Edited> ChangeScores(absl::string_view value, const ScoresByMember& before,
                                    const ScoresByMember& after) {
  absl::btree_map<Scored, std::string> encoded;
  for (const auto& [member, score] : before) {
    if (score.has_value()) encoded.try_emplace({*score, member});
  }
  for (const auto& [member, score] : after) {
    if (score.has_value()) AppendScored({*score, member}, encoded[{*score, member}]);
  }
  return Splice(value, encoded, [](const Element& element) {
    return Scored{DecodeScore(element.content), element.name};
  });
}

absl::StatusOr<std::string> PushElements(absl::string_view value, Side side, Words elements) {
  SLIP_ASSIGN_OR_RETURN(const size_t count, ConsumeHead(value));
  const std::string head = BeginValue(Type::kList, count + elements.size());
  std::string pushed;
  for (size_t index = 0; index < elements.size(); ++index)
    AppendWord(elements[side == Side::kLeft ? elements.size() - 1 - index : index], pushed);
  return side == Side::kLeft ? absl::StrCat(head, pushed, value)
                             : absl::StrCat(head, value, pushed);
}

}  // namespace slipstream::node::redis
