#include "node/redis/commands/collections.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/status_macros.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/scan_request.h"
#include "node/redis/format/floats.h"

namespace slipstream::node::redis {

absl::StatusOr<absl::optional<absl::string_view>> FindFieldOf(const Call& call, Type type,
                                                              absl::string_view field) {
  SLIP_ASSIGN_OR_RETURN(const auto value, call.keys.FindValue(call.key(), type));
  return value.has_value() && !call.keys.update().is_in_vain() ? FindField(*value, field)
                                                               : absl::nullopt;
}

Slice SliceOf(int64_t first, int64_t last, size_t size) {
  const int64_t count = size;
  first = std::max<int64_t>(first < 0 ? count + first : first, 0);
  last = std::min(last < 0 ? count + last : last, count - 1);
  if (first > last) return {};
  return {static_cast<size_t>(first), static_cast<size_t>(last + 1)};
}

void ReplyWithMembers(absl::Span<const Scored> members, Scores scores, Reply& reply) {
  const bool has_scores = scores == Scores::kShown;
  reply.Array(members.size() * (has_scores && !reply.is_resp3() ? 2 : 1));
  for (const auto& [score, member] : members) {
    if (has_scores && reply.is_resp3()) reply.Array(2);
    reply.Bulk(member);
    if (has_scores) reply.Score(score);
  }
}

void ReplyWithSet(const Collection& set, Reply& reply) {
  reply.Set(set.size());
  for (const auto& member : set) reply.Bulk(member.first);
}

absl::Status ReplyWithCount(const Call& call, Type type) {
  SLIP_ASSIGN_OR_RETURN(const auto value, call.keys.FindValue(call.key(), type));
  SLIP_ASSIGN_OR_RETURN(const size_t count, value.has_value() ? CountElements(*value) : 0);
  call.reply.Integer(count);
  return absl::OkStatus();
}

absl::Status HasField(const Call& call, Type type) {
  SLIP_ASSIGN_OR_RETURN(const auto content, FindFieldOf(call, type, call.words[2]));
  call.reply.Integer(content.has_value());
  return absl::OkStatus();
}

absl::Status DeleteFields(const Call& call, Type type) {
  SLIP_ASSIGN_OR_RETURN(Collection fields, call.keys.FindCollection(call.key(), type));
  size_t count = 0;
  for (const absl::string_view field : call.words.subspan(2)) count += fields.erase(field);
  if (count > 0) call.keys.PutElements(call.key(), EncodeCollection(type, fields));
  call.reply.Integer(count);
  return absl::OkStatus();
}

absl::Status ScanElements(const Call& call, Type type) {
  SLIP_ASSIGN_OR_RETURN(const ScanRequest request, ParseScanRequest(call.words.subspan(2)));
  if (request.type.has_value()) return SyntaxError();
  std::vector<std::string> words;
  const auto add = [&](absl::string_view name, absl::string_view content) {
    if (!request.pattern.Matches(name)) return;
    words.emplace_back(name);
    if (type != Type::kSet) words.emplace_back(content);
  };
  if (type == Type::kSortedSet) {
    SLIP_ASSIGN_OR_RETURN(const SortedSet set, call.keys.FindSortedSet(call.key()));
    for (const auto& [score, member] : set) add(member, FormatScore(score));
  } else {
    SLIP_ASSIGN_OR_RETURN(const Collection fields, call.keys.FindCollection(call.key(), type));
    for (const auto& [field, content] : fields) add(field, content);
  }
  call.reply.Array(2);
  call.reply.Bulk("0");
  call.reply.Array(words.size());
  for (const std::string& word : words) call.reply.Bulk(word);
  return absl::OkStatus();
}

}  // namespace slipstream::node::redis
