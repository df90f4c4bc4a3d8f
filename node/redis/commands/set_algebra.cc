// Unions, intersections and differences of sets and of sorted sets.

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "node/redis/commands/collections.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"
#include "node/redis/format/floats.h"

namespace slipstream::node::redis {
namespace {

enum class SetOperation { kUnion, kIntersection, kDifference };

// A key may be named again and again, so the size of the update does not bound the work.
constexpr size_t kOperandMembersMax = 5'000'000;

// Applies `operation` to `count` maps, which `find` returns by their index, one at a time. `join`
// takes the two values of a member that two maps have.
template <typename Map, typename Find, typename Join>
absl::StatusOr<Map> Combine(SetOperation operation, size_t count, Find find, Join join,
                            Keyspace& keys) {
  SLIP_ASSIGN_OR_RETURN(Map result, find(0));
  for (size_t index = 1, member_count = 0; index < count; ++index) {
    SLIP_ASSIGN_OR_RETURN(const Map other, find(index));
    if ((member_count += other.size()) > kOperandMembersMax)
      return Refusal(absl::StrCat("ERR the sets of one command have at most ", kOperandMembersMax,
                                  " members"));
    // The operand has two forms for a moment, and a union takes its members too.
    keys.HoldElements(result.size() + 3 * other.size());
    SLIP_RETURN_IF_ERROR(keys.update().status());
    if (operation == SetOperation::kIntersection)
      absl::erase_if(result, [&other](const auto& each) { return !other.contains(each.first); });
    for (const auto& [member, value] : other) {
      if (operation == SetOperation::kDifference) {
        result.erase(member);
      } else if (const auto found = result.find(member); found != result.end()) {
        found->second = join(found->second, value);
      } else if (operation == SetOperation::kUnion) {
        result.emplace(member, value);
      }
    }
  }
  return result;
}

bool Stores(const Call& call) { return absl::EndsWithIgnoreCase(call.words[0], "store"); }

absl::StatusOr<Collection> CombineSets(SetOperation operation, Words names, Keyspace& keys) {
  const auto find = [&](size_t index) { return keys.FindCollection(names[index], Type::kSet); };
  return Combine<Collection>(
      operation, names.size(), find, [](auto empty, auto) { return empty; }, keys);
}

template <SetOperation kOperation>
absl::Status OfSets(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(
      const Collection set,
      CombineSets(kOperation, call.words.subspan(Stores(call) ? 2 : 1), call.keys));
  if (Stores(call)) {
    call.reply.Integer(set.size());
    call.keys.PutElements(call.key(), EncodeCollection(Type::kSet, set), Keyspace::Expiry::kNone);
  } else {
    ReplyWithSet(set, call.reply);
  }
  return absl::OkStatus();
}

absl::Status SInterCard(const Call& call) {
  const int64_t count = ParseInteger(call.words[1]).value_or(0);
  if (count < 1) return Error("ERR numkeys should be greater than 0");
  if (count > std::ssize(call.words) - 2)
    return Error("ERR Number of keys can't be greater than number of args");
  size_t limit = 0;
  for (size_t index = 2 + count; index < call.words.size(); index += 2) {
    if (!call.Is(index, "limit") || index + 1 == call.words.size()) return SyntaxError();
    SLIP_ASSIGN_OR_RETURN(limit, CountOf(call.words[index + 1], "ERR LIMIT can't be negative"));
  }
  SLIP_ASSIGN_OR_RETURN(const Collection set, CombineSets(SetOperation::kIntersection,
                                                          call.words.subspan(2, count), call.keys));
  call.reply.Integer(limit == 0 ? set.size() : std::min(limit, set.size()));
  return absl::OkStatus();
}

using WeightedScores = absl::btree_map<absl::string_view, double>;
using Aggregate = double (*)(double, double);

// Redis takes 0 for what infinities leave undefined.
double Defined(double score) { return std::isnan(score) ? 0 : score; }
double SumOfScores(double one, double other) { return Defined(one + other); }

absl::StatusOr<Aggregate> AggregateAt(size_t index, const Call& call) {
  if (call.Is(index, "sum")) return &SumOfScores;
  if (call.Is(index, "min")) return +[](double one, double other) { return std::min(one, other); };
  if (call.Is(index, "max")) return +[](double one, double other) { return std::max(one, other); };
  return SyntaxError();
}

struct SortedOperands {
  Words names;
  std::vector<double> weights;
  Aggregate aggregate = SumOfScores;
  Scores scores = Scores::kLeftOut;
};

absl::StatusOr<SortedOperands> SortedOperandsOf(const Call& call, SetOperation operation) {
  size_t index = Stores(call) ? 2 : 1;
  SLIP_ASSIGN_OR_RETURN(const int64_t count, IntegerOf(call.words[index++]));
  if (count < 1) {
    return Error(absl::StrCat("ERR at least 1 input key is needed for '",
                              absl::AsciiStrToLower(call.words[0]), "' command"));
  }
  if (count > std::ssize(call.words.subspan(index))) return SyntaxError();
  SortedOperands operands{call.words.subspan(index, count), std::vector<double>(count, 1)};
  const bool joins = operation != SetOperation::kDifference;
  for (index += count; index < call.words.size(); ++index) {
    if (joins && call.Is(index, "weights") && index + count < call.words.size()) {
      for (double& weight : operands.weights) {
        const absl::optional<double> given = ParseScore(call.words[++index]);
        if (!given.has_value()) return Error("ERR weight value is not a float");
        weight = *given;
      }
    } else if (joins && call.Is(index, "aggregate")) {
      SLIP_ASSIGN_OR_RETURN(operands.aggregate, AggregateAt(++index, call));
    } else if (!Stores(call) && call.Is(index, "withscores")) {
      operands.scores = Scores::kShown;
    } else {
      return SyntaxError();
    }
  }
  return operands;
}

// The members of a plain set have the score 1.
absl::StatusOr<WeightedScores> FindWeighted(absl::string_view name, double weight, Keyspace& keys) {
  WeightedScores scores;
  if (TypeOf(keys.Find(name).value_or(Item()).value) == Type::kSet) {
    SLIP_ASSIGN_OR_RETURN(const Collection set, keys.FindCollection(name, Type::kSet));
    for (const auto& member : set) scores.emplace(member.first, weight);
  } else {
    SLIP_ASSIGN_OR_RETURN(const SortedSet set, keys.FindSortedSet(name));
    for (const auto& [score, member] : set) scores.emplace(member, Defined(weight * score));
  }
  return scores;
}

template <SetOperation kOperation>
absl::Status OfSortedSets(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const SortedOperands operands, SortedOperandsOf(call, kOperation));
  const auto find = [&](size_t index) {
    return FindWeighted(operands.names[index], operands.weights[index], call.keys);
  };
  SLIP_ASSIGN_OR_RETURN(const WeightedScores scores,
                        Combine<WeightedScores>(kOperation, operands.names.size(), find,
                                                operands.aggregate, call.keys));
  SortedSet set;
  call.keys.HoldElements(scores.size() * 3 / 2);
  SLIP_RETURN_IF_ERROR(call.keys.update().status());
  set.reserve(scores.size());
  for (const auto& [member, score] : scores) set.push_back({score, member});
  std::sort(set.begin(), set.end());
  if (Stores(call)) {
    call.reply.Integer(set.size());
    call.keys.PutElements(call.key(), EncodeSortedSet(set), Keyspace::Expiry::kNone);
  } else {
    ReplyWithMembers(set, operands.scores, call.reply);
  }
  return absl::OkStatus();
}

constexpr CommandSpec kSetAlgebraCommands[] = {
    {"sdiff", -2, OfSets<SetOperation::kDifference>, Access::kRead, KeyWords::kAll},
    {"sdiffstore", -3, OfSets<SetOperation::kDifference>, Access::kWrite, KeyWords::kAll},
    {"sinter", -2, OfSets<SetOperation::kIntersection>, Access::kRead, KeyWords::kAll},
    {"sintercard", -3, SInterCard, Access::kRead, KeyWords::kCountedByFirst},
    {"sinterstore", -3, OfSets<SetOperation::kIntersection>, Access::kWrite, KeyWords::kAll},
    {"sunion", -2, OfSets<SetOperation::kUnion>, Access::kRead, KeyWords::kAll},
    {"sunionstore", -3, OfSets<SetOperation::kUnion>, Access::kWrite, KeyWords::kAll},
    {"zdiff", -3, OfSortedSets<SetOperation::kDifference>, Access::kRead,
     KeyWords::kCountedByFirst},
    {"zdiffstore", -4, OfSortedSets<SetOperation::kDifference>, Access::kWrite,
     KeyWords::kFirstAndCounted},
    {"zinter", -3, OfSortedSets<SetOperation::kIntersection>, Access::kRead,
     KeyWords::kCountedByFirst},
    {"zinterstore", -4, OfSortedSets<SetOperation::kIntersection>, Access::kWrite,
     KeyWords::kFirstAndCounted},
    {"zunion", -3, OfSortedSets<SetOperation::kUnion>, Access::kRead, KeyWords::kCountedByFirst},
    {"zunionstore", -4, OfSortedSets<SetOperation::kUnion>, Access::kWrite,
     KeyWords::kFirstAndCounted},
};

}  // namespace

absl::Span<const CommandSpec> SetAlgebraCommands() { return kSetAlgebraCommands; }

}  // namespace slipstream::node::redis
