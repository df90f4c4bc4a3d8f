#include "node/redis/format/draft.h"

#include <algorithm>

#include "base/status_macros.h"

namespace slipstream::node::redis {

absl::StatusOr<Draft> Draft::Decode(absl::string_view value) {
  Draft draft(TypeOf(value));
  if (draft.type_ == Type::kList) {
    SLIP_ASSIGN_OR_RETURN(const List list, DecodeList(value));
    draft.list_.assign(list.begin(), list.end());
  } else if (draft.type_ == Type::kSortedSet) {
    SLIP_ASSIGN_OR_RETURN(const SortedSet set, DecodeSortedSet(value));
    for (const auto& [score, member] : set) draft.scores_[member] = score;
  } else {
    SLIP_ASSIGN_OR_RETURN(draft.fields_, DecodeCollection(value));
  }
  draft.memory_bytes_ = draft.size() * kDecodedElementBytes;
  return draft;
}

std::string Draft::Encode() const {
  if (type_ == Type::kList) return EncodeList(List(list_.begin(), list_.end()));
  if (type_ != Type::kSortedSet) return EncodeCollection(type_, fields_);
  SortedSet set;
  set.reserve(scores_.size());
  for (const auto& [member, score] : scores_) set.push_back({score, member});
  std::sort(set.begin(), set.end());
  return EncodeSortedSet(set);
}

absl::optional<absl::string_view> Draft::FindField(absl::string_view field) const {
  const auto found = fields_.find(field);
  return found == fields_.end() ? absl::nullopt : absl::make_optional(found->second);
}

size_t Draft::ChangeFields(const FieldChanges& changes) {
  size_t count = 0;
  for (const auto& [field, content] : changes) {
    if (!content.has_value()) {
      count += fields_.erase(field);
      continue;
    }
    auto found = fields_.find(field);
    if (found == fields_.end()) {
      found = fields_.try_emplace(Keep(field)).first;
      ++count;
    }
    if (type_ == Type::kHash) found->second = Keep(*content);
  }
  return count;
}

void Draft::FindScores(ScoresByMember& scores) const {
  for (auto& [member, score] : scores) {
    if (const auto found = scores_.find(member); found != scores_.end()) score = found->second;
  }
}

void Draft::ChangeScores(const ScoresByMember& before, const ScoresByMember& after) {
  for (const auto& [member, score] : before) scores_.erase(member);
  for (const auto& [member, score] : after) {
    if (score.has_value()) scores_[Keep(member)] = *score;
  }
}

void Draft::PushElements(Side side, Words elements) {
  for (const absl::string_view element : elements)
    side == Side::kLeft ? list_.push_front(Keep(element)) : list_.push_back(Keep(element));
}

absl::string_view Draft::Keep(absl::string_view word) {
  memory_bytes_ += sizeof(std::string) + word.size() + kDecodedElementBytes;
  return words_.emplace_back(word);
}

}  // namespace slipstream::node::redis
