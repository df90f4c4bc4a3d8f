// The commands for the members of a sorted set. Those for its ranges are in sorted_ranges.cc.

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "node/redis/commands/collections.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

// Returns the scores that `members` have in the sorted set of a call.
absl::StatusOr<ScoresByMember> LookUp(const Call& call, Words members) {
  ScoresByMember scores;
  for (const absl::string_view member : members) scores.try_emplace(member);
  SLIP_RETURN_IF_ERROR(call.keys.FindScores(call.key(), scores));
  return scores;
}

void ReplyWithScore(absl::optional<double> score, Reply& reply) {
  score.has_value() ? reply.Score(*score) : reply.Null();
}

struct Addition {
  bool Allows(absl::optional<double> old, double score) const {
    return old.has_value() ? !nx && !(gt && score <= *old) && !(lt && score >= *old) : !xx;
  }

  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;
  bool counts_changes = false;
  bool increments = false;
  std::vector<Scored> members = {};
};

absl::StatusOr<Addition> AdditionOf(const Call& call) {
  Addition given{.increments = call.Is(0, "zincrby")};
  size_t index = 2;
  const auto take = [&](absl::string_view name, bool& flag) {
    return call.Is(index, name) && (flag = true);
  };
  while (take("nx", given.nx) || take("xx", given.xx) || take("gt", given.gt) ||
         take("lt", given.lt) || take("ch", given.counts_changes) ||
         take("incr", given.increments)) {
    ++index;
  }
  Words pairs = call.words.subspan(index);
  if (pairs.empty() || pairs.size() % 2 != 0) return SyntaxError();
  if (given.nx && given.xx)
    return Error("ERR XX and NX options at the same time are not compatible");
  if (given.nx + given.gt + given.lt > 1)
    return Error("ERR GT, LT, and/or NX options at the same time are not compatible");
  if (given.increments && pairs.size() > 2)
    return Error("ERR INCR option supports a single increment-element pair");
  for (; !pairs.empty(); pairs.remove_prefix(2)) {
    SLIP_ASSIGN_OR_RETURN(const double score, ScoreOf(pairs[0]));
    given.members.push_back({score, pairs[1]});
  }
  return given;
}

absl::Status ZAdd(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Addition addition, AdditionOf(call));
  List members;
  for (const Scored& each : addition.members) members.push_back(each.member);
  SLIP_ASSIGN_OR_RETURN(const ScoresByMember before, LookUp(call, members));
  ScoresByMember scores = before;
  size_t added_count = 0;
  size_t changed_count = 0;
  absl::optional<double> last_score;
  for (auto [score, member] : addition.members) {
    absl::optional<double>& present = scores[member];
    if (addition.increments && present.has_value()) score += *present;
    if (!addition.Allows(present, score)) continue;
    if (std::isnan(score)) return Error("ERR resulting score is not a number (NaN)");
    added_count += !present.has_value();
    changed_count += present != score;
    last_score = present = score;
  }
  addition.increments ? ReplyWithScore(last_score, call.reply)
                      : call.reply.Integer(addition.counts_changes ? changed_count : added_count);
  return changed_count == 0 ? absl::OkStatus() : call.keys.ChangeScores(call.key(), before, scores);
}

absl::Status ZRem(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const ScoresByMember before, LookUp(call, call.words.subspan(2)));
  const auto count = std::count_if(before.begin(), before.end(),
                                   [](const auto& each) { return each.second.has_value(); });
  call.reply.Integer(count);
  return count == 0 ? absl::OkStatus() : call.keys.ChangeScores(call.key(), before, {});
}

absl::Status ZScore(const Call& call) {
  const Words members = call.words.subspan(2);
  SLIP_ASSIGN_OR_RETURN(const ScoresByMember scores, LookUp(call, members));
  if (call.Is(0, "zmscore")) call.reply.Array(members.size());
  for (const absl::string_view member : members) ReplyWithScore(scores.at(member), call.reply);
  return absl::OkStatus();
}

absl::Status ZRank(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const SortedSet set, call.keys.FindSortedSet(call.key()));
  const auto found = std::find_if(
      set.begin(), set.end(), [&call](const Scored& each) { return each.member == call.words[2]; });
  if (found == set.end()) {
    call.reply.Null();
  } else {
    call.reply.Integer(call.Is(0, "zrank") ? found - set.begin() : set.end() - found - 1);
  }
  return absl::OkStatus();
}

absl::Status ZPop(const Call& call) {
  if (call.words.size() > 3) return SyntaxError();
  const bool has_count = call.words.size() == 3;
  SLIP_ASSIGN_OR_RETURN(size_t count, has_count ? CountOf(call.words[2]) : 1);
  SLIP_ASSIGN_OR_RETURN(SortedSet set, call.keys.FindSortedSet(call.key()));
  count = std::min(count, set.size());
  const bool takes_least = call.Is(0, "zpopmin");
  const auto first = takes_least ? set.begin() : set.end() - count;
  if (!takes_least) std::reverse(first, set.end());
  if (has_count || count == 0) {
    ReplyWithMembers({std::to_address(first), count}, Scores::kShown, call.reply);
  } else {
    call.reply.Array(2);
    call.reply.Bulk(first->member);
    call.reply.Score(first->score);
  }
  set.erase(first, first + count);
  if (count > 0) call.keys.PutElements(call.key(), EncodeSortedSet(set));
  return absl::OkStatus();
}

constexpr CommandSpec kSortedSetCommands[] = {
    {"zadd", -4, ZAdd, Access::kWrite},
    {"zcard", 2, For<ReplyWithCount, Type::kSortedSet>},
    {"zincrby", 4, ZAdd, Access::kWrite},
    {"zmscore", -3, ZScore},
    {"zpopmax", -2, ZPop, Access::kWrite},
    {"zpopmin", -2, ZPop, Access::kWrite},
    {"zrank", 3, ZRank},
    {"zrem", -3, ZRem, Access::kWrite},
    {"zrevrank", 3, ZRank},
    {"zscan", -3, For<ScanElements, Type::kSortedSet>},
    {"zscore", 3, ZScore},
};

}  // namespace

absl::Span<const CommandSpec> SortedSetCommands() { return kSortedSetCommands; }

}  // namespace slipstream::node::redis
