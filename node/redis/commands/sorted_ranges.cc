// The commands for a range of a sorted set, which is given by ranks, by scores or by members.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "node/redis/commands/collections.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"
#include "node/redis/format/floats.h"

namespace slipstream::node::redis {
namespace {

enum class By { kRank, kScore, kMember };
enum class Order { kRising, kFalling };
enum class Limit { kLower, kUpper };

// Tells whether an element comes before one end of a range.
using IsBefore = std::function<bool(const Scored&)>;
// Finds a range in a set.
using Selector = std::function<Slice(const SortedSet&)>;

absl::StatusOr<IsBefore> ScoreLimitOf(absl::string_view word, Limit limit) {
  const bool takes_equal = absl::ConsumePrefix(&word, "(") == (limit == Limit::kLower);
  const absl::optional<double> score = word.empty() ? 0 : ParseScore(word);
  if (!score.has_value()) return Error("ERR min or max is not a float");
  return
      [=](const Scored& each) { return takes_equal ? each.score <= *score : each.score < *score; };
}

absl::StatusOr<IsBefore> MemberLimitOf(absl::string_view word, Limit limit) {
  if (word == "-" || word == "+") return [=](const Scored&) { return word == "+"; };
  const bool is_open = absl::ConsumePrefix(&word, "(");
  if (!is_open && !absl::ConsumePrefix(&word, "["))
    return Error("ERR min or max not valid string range item");
  const bool takes_equal = is_open == (limit == Limit::kLower);
  return [=](const Scored& each) { return takes_equal ? each.member <= word : each.member < word; };
}

// `ends` has the two ends of the range, in `order`.
absl::StatusOr<Selector> SelectorOf(Words ends, By by, Order order) {
  if (by == By::kRank) {
    SLIP_ASSIGN_OR_RETURN(const int64_t first, IntegerOf(ends[0]));
    SLIP_ASSIGN_OR_RETURN(const int64_t last, IntegerOf(ends[1]));
    return [=](const SortedSet& set) {
      const Slice slice = SliceOf(first, last, set.size());
      return order == Order::kRising ? slice
                                     : Slice{set.size() - slice.end, set.size() - slice.begin};
    };
  }
  const auto limit_of = by == By::kScore ? ScoreLimitOf : MemberLimitOf;
  SLIP_ASSIGN_OR_RETURN(const IsBefore lower,
                        limit_of(ends[order == Order::kRising ? 0 : 1], Limit::kLower));
  SLIP_ASSIGN_OR_RETURN(const IsBefore upper,
                        limit_of(ends[order == Order::kRising ? 1 : 0], Limit::kUpper));
  // No binary search, as members are in order only if all have one score.
  return [=](const SortedSet& set) {
    const auto begin = std::find_if_not(set.begin(), set.end(), lower);
    const auto end = std::find_if_not(begin, set.end(), upper);
    return Slice{static_cast<size_t>(begin - set.begin()), static_cast<size_t>(end - set.begin())};
  };
}

// Where the command's name has set `by` and `order`, no option can.
struct RangeOptions {
  absl::optional<By> by = {};
  absl::optional<Order> order = {};
  Scores scores = Scores::kLeftOut;
  int64_t offset = 0;
  int64_t count = -1;  // Negative: all.
};

absl::StatusOr<RangeOptions> ReadRangeOptions(const Call& call, size_t index,
                                              RangeOptions options) {
  for (; index < call.words.size(); ++index) {
    if (call.Is(index, "withscores")) {
      options.scores = Scores::kShown;
    } else if (call.Is(index, "limit") && index + 2 < call.words.size()) {
      SLIP_ASSIGN_OR_RETURN(options.offset, IntegerOf(call.words[++index]));
      SLIP_ASSIGN_OR_RETURN(options.count, IntegerOf(call.words[++index]));
    } else if (call.Is(index, "rev") && !options.order.has_value()) {
      options.order = Order::kFalling;
    } else if ((call.Is(index, "byscore") || call.Is(index, "bylex")) && !options.by.has_value()) {
      options.by = call.Is(index, "byscore") ? By::kScore : By::kMember;
    } else {
      return SyntaxError();
    }
  }
  if (options.by.value_or(By::kRank) == By::kRank) {
    if (options.count != -1)
      return Error(
          "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
    options.offset = 0;
  }
  if (options.by == By::kMember && options.scores == Scores::kShown)
    return Error("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  return options;
}

// `words` has the key and the two ends. The result rises, whatever the order of `options`.
absl::StatusOr<SortedSet> FindRange(Words words, const RangeOptions& options, Keyspace& keys) {
  const Order order = options.order.value_or(Order::kRising);
  SLIP_ASSIGN_OR_RETURN(const Selector select,
                        SelectorOf(words.subspan(1), options.by.value_or(By::kRank), order));
  SLIP_ASSIGN_OR_RETURN(const SortedSet set, keys.FindSortedSet(words[0]));
  const Slice slice = select(set);
  // A negative number becomes a huge one, which is what it stands for.
  const size_t skipped_count = std::min<size_t>(options.offset, slice.size());
  const size_t count = std::min<size_t>(options.count, slice.size() - skipped_count);
  const auto first = set.begin() + (order == Order::kRising ? slice.begin + skipped_count
                                                            : slice.end - skipped_count - count);
  return SortedSet(first, first + count);
}

absl::Status ReplyWithRange(const Call& call, const RangeOptions& named) {
  SLIP_ASSIGN_OR_RETURN(const RangeOptions options, ReadRangeOptions(call, 4, named));
  SLIP_ASSIGN_OR_RETURN(SortedSet range, FindRange(call.words.subspan(1), options, call.keys));
  if (options.order == Order::kFalling) std::reverse(range.begin(), range.end());
  ReplyWithMembers(range, options.scores, call.reply);
  return absl::OkStatus();
}

absl::Status ZRange(const Call& call) { return ReplyWithRange(call, {}); }

template <By kBy, Order kOrder>
absl::Status ZRangeBy(const Call& call) {
  return ReplyWithRange(call, {.by = kBy, .order = kOrder});
}

absl::Status ZRangeStore(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const RangeOptions options, ReadRangeOptions(call, 5, {}));
  if (options.scores == Scores::kShown) return SyntaxError();
  SLIP_ASSIGN_OR_RETURN(const SortedSet range,
                        FindRange(call.words.subspan(2), options, call.keys));
  call.keys.PutElements(call.key(), EncodeSortedSet(range), Keyspace::Expiry::kNone);
  call.reply.Integer(range.size());
  return absl::OkStatus();
}

template <By kBy>
absl::Status ZCount(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const SortedSet range,
                        FindRange(call.words.subspan(1), {.by = kBy}, call.keys));
  call.reply.Integer(range.size());
  return absl::OkStatus();
}

template <By kBy>
absl::Status ZRemRange(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Selector select,
                        SelectorOf(call.words.subspan(2), kBy, Order::kRising));
  SLIP_ASSIGN_OR_RETURN(SortedSet set, call.keys.FindSortedSet(call.key()));
  const Slice slice = select(set);
  set.erase(set.begin() + slice.begin, set.begin() + slice.end);
  if (slice.size() > 0) call.keys.PutElements(call.key(), EncodeSortedSet(set));
  call.reply.Integer(slice.size());
  return absl::OkStatus();
}

constexpr CommandSpec kSortedRangeCommands[] = {
    {"zcount", 4, ZCount<By::kScore>},
    {"zlexcount", 4, ZCount<By::kMember>},
    {"zrange", -4, ZRange},
    {"zrangebylex", -4, ZRangeBy<By::kMember, Order::kRising>},
    {"zrangebyscore", -4, ZRangeBy<By::kScore, Order::kRising>},
    {"zrangestore", -5, ZRangeStore, Access::kWrite, KeyWords::kTwo},
    {"zremrangebylex", 4, ZRemRange<By::kMember>, Access::kWrite},
    {"zremrangebyrank", 4, ZRemRange<By::kRank>, Access::kWrite},
    {"zremrangebyscore", 4, ZRemRange<By::kScore>, Access::kWrite},
    {"zrevrange", -4, ZRangeBy<By::kRank, Order::kFalling>},
    {"zrevrangebylex", -4, ZRangeBy<By::kMember, Order::kFalling>},
    {"zrevrangebyscore", -4, ZRangeBy<By::kScore, Order::kFalling>},
};

}  // namespace

absl::Span<const CommandSpec> SortedRangeCommands() { return kSortedRangeCommands; }

}  // namespace slipstream::node::redis
