#include "node/redis/commands/collections.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/scan_request.h"
#include "node/redis/format/floats.h"

namespace slipstream::node::redis {
namespace {

// Each page reads the whole value, whatever COUNT asks for.
constexpr int64_t kPageElementsMin = 1000;

// A page has the elements whose names have their CRCs in one interval, so its cursor holds whatever
// is added or removed meanwhile. Leaves those in `elements`, and returns the next cursor.
template <typename Each, typename NameOfEach>
uint64_t KeepPage(const ScanRequest& request, NameOfEach name_of, std::vector<Each>& elements) {
  const auto place_of = [&](const Each& each) { return uint64_t{base::Crc32c(name_of(each))}; };
  std::erase_if(elements, [&](const Each& each) { return place_of(each) < request.cursor; });
  const size_t count = std::max(request.count, kPageElementsMin);
  if (elements.size() <= count) return 0;
  std::vector<uint64_t> places(elements.size());
  std::transform(elements.begin(), elements.end(), places.begin(), place_of);
  const auto last = places.begin() + count - 1;
  std::nth_element(places.begin(), last, places.end());
  std::erase_if(elements, [&](const Each& each) { return place_of(each) > *last; });
  return *last + 1;
}

}  // namespace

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
  SLIP_ASSIGN_OR_RETURN(const size_t count, call.keys.CountElements(call.key(), type));
  call.reply.Integer(count);
  return absl::OkStatus();
}

absl::Status HasField(const Call& call, Type type) {
  SLIP_ASSIGN_OR_RETURN(const auto content, call.keys.FindField(call.key(), type, call.words[2]));
  call.reply.Integer(content.has_value());
  return absl::OkStatus();
}

absl::Status DeleteFields(const Call& call, Type type) {
  FieldChanges changes;
  for (const absl::string_view field : call.words.subspan(2)) changes.try_emplace(field);
  SLIP_ASSIGN_OR_RETURN(const size_t count, call.keys.ChangeFields(call.key(), type, changes));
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
  uint64_t cursor = 0;
  if (type == Type::kSortedSet) {
    SLIP_ASSIGN_OR_RETURN(SortedSet set, call.keys.FindSortedSet(call.key()));
    cursor = KeepPage(
        request, [](const Scored& each) { return each.member; }, set);
    for (const auto& [score, member] : set) add(member, FormatScore(score));
  } else {
    SLIP_ASSIGN_OR_RETURN(const Collection fields, call.keys.FindCollection(call.key(), type));
    std::vector<std::pair<absl::string_view, absl::string_view>> page(fields.begin(), fields.end());
    cursor = KeepPage(
        request, [](const auto& each) { return each.first; }, page);
    for (const auto& [field, content] : page) add(field, content);
  }
  call.reply.Array(2);
  call.reply.Bulk(absl::StrCat(cursor));
  call.reply.Array(words.size());
  for (const std::string& word : words) call.reply.Bulk(word);
  return absl::OkStatus();
}

}  // namespace slipstream::node::redis
