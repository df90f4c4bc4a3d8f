// The part of Keyspace that changes a few elements of a collection, as it is stored or as a draft.

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "node/redis/commands/keyspace.h"

namespace slipstream::node::redis {
namespace {

// To decode and encode a value takes about as long as so many edits of its bytes.
constexpr size_t kEditsBeforeDraft = 16;
constexpr size_t kDraftBytesMax = 16 << 20;

}  // namespace

absl::StatusOr<size_t> Keyspace::CountElements(absl::string_view name, Type type) {
  if (const Draft* const draft = FindDraft(name, type)) return draft->size();
  SLIP_ASSIGN_OR_RETURN(const absl::string_view value, FindElements(name, type));
  return redis::CountElements(value);
}

absl::StatusOr<absl::optional<absl::string_view>> Keyspace::FindField(absl::string_view name,
                                                                      Type type,
                                                                      absl::string_view field) {
  if (const Draft* const draft = FindDraft(name, type)) return draft->FindField(field);
  SLIP_ASSIGN_OR_RETURN(const absl::string_view value, FindElements(name, type));
  return redis::FindField(value, field);
}

absl::Status Keyspace::FindScores(absl::string_view name, ScoresByMember& scores) {
  if (const Draft* const draft = FindDraft(name, Type::kSortedSet)) {
    draft->FindScores(scores);
    return absl::OkStatus();
  }
  SLIP_ASSIGN_OR_RETURN(const absl::string_view value, FindElements(name, Type::kSortedSet));
  return redis::FindScores(value, scores);
}

absl::StatusOr<size_t> Keyspace::ChangeFields(absl::string_view name, Type type,
                                              const FieldChanges& changes) {
  if (Draft* const draft = FindDraft(name, type)) {
    const size_t earlier_bytes = draft->memory_bytes();
    const size_t count = draft->ChangeFields(changes);
    NoteDrafted(name, *draft, earlier_bytes);
    return count;
  }
  SLIP_ASSIGN_OR_RETURN(const absl::string_view value, FindElements(name, type));
  SLIP_ASSIGN_OR_RETURN(Edited edited, redis::ChangeFields(value, changes));
  const size_t count = edited.added_count + edited.removed_count;
  const bool sets_contents = type == Type::kHash && changes.begin()->second.has_value();
  if (count > 0 || sets_contents) SLIP_RETURN_IF_ERROR(PutEdited(name, std::move(edited.value)));
  return count;
}

absl::Status Keyspace::ChangeScores(absl::string_view name, const ScoresByMember& before,
                                    const ScoresByMember& after) {
  if (Draft* const draft = FindDraft(name, Type::kSortedSet)) {
    const size_t earlier_bytes = draft->memory_bytes();
    draft->ChangeScores(before, after);
    NoteDrafted(name, *draft, earlier_bytes);
    return absl::OkStatus();
  }
  SLIP_ASSIGN_OR_RETURN(const absl::string_view value, FindElements(name, Type::kSortedSet));
  SLIP_ASSIGN_OR_RETURN(Edited edited, redis::ChangeScores(value, before, after));
  return PutEdited(name, std::move(edited.value));
}

absl::Status Keyspace::PushElements(absl::string_view name, Side side, Words elements) {
  if (Draft* const draft = FindDraft(name, Type::kList)) {
    const size_t earlier_bytes = draft->memory_bytes();
    draft->PushElements(side, elements);
    NoteDrafted(name, *draft, earlier_bytes);
    return absl::OkStatus();
  }
  SLIP_ASSIGN_OR_RETURN(const absl::string_view value, FindElements(name, Type::kList));
  SLIP_ASSIGN_OR_RETURN(std::string pushed, redis::PushElements(value, side, elements));
  return PutEdited(name, std::move(pushed));
}

void Keyspace::WriteDrafts() {
  while (!drafts_.empty()) WriteDraft(drafts_.begin()->first);
}

Draft* Keyspace::FindDraft(absl::string_view name, Type type) {
  const auto found = drafts_.find(name);
  if (found == drafts_.end() || found->second.type() != type) return nullptr;
  ++hit_count_;
  return &found->second;
}

absl::Status Keyspace::PutEdited(absl::string_view name, std::string value) {
  const Type type = TypeOf(value);
  PutElements(name, std::move(value));
  // The first condition spares a single command the second.
  if (++edit_count_ < kEditsBeforeDraft || ++edit_counts_[std::string(name)] < kEditsBeforeDraft ||
      rules_.ModeOf(absl::StrCat(prefix_, name)) == Mode::kSession)
    return absl::OkStatus();
  edit_counts_.erase(std::string(name));
  SLIP_ASSIGN_OR_RETURN(const absl::string_view stored, FindElementsToDecode(name, type));
  SLIP_ASSIGN_OR_RETURN(Draft draft, Draft::Decode(stored));
  if (draft.size() != 0)
    NoteDrafted(name, drafts_.emplace(name, std::move(draft)).first->second, 0);
  return absl::OkStatus();
}

void Keyspace::NoteDrafted(absl::string_view name, const Draft& draft, size_t earlier_bytes) {
  draft_bytes_ += draft.memory_bytes() - earlier_bytes;
  HoldElements(0);
  // A key without elements is deleted, and loses its expiry.
  if (draft.size() == 0) WriteDraft(name);
  if (draft_bytes_ > kDraftBytesMax) WriteDrafts();
}

void Keyspace::WriteDraft(absl::string_view name) {
  const auto found = drafts_.find(name);
  if (found == drafts_.end()) return;
  const auto taken = drafts_.extract(found);
  draft_bytes_ -= taken.mapped().memory_bytes();
  PutElements(taken.key(), taken.mapped().Encode());
}

}  // namespace slipstream::node::redis
