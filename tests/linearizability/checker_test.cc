#include "tests/linearizability/checker.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/linearizability/call.h"
#include "tests/linearizability/state.h"

namespace slipstream::linearizability {
namespace {

using ::slipstream::base::testing::StatusIs;
using ::testing::HasSubstr;

absl::Status CheckText(absl::string_view text) { return Check(ParseHistory(text).value()); }

// Expects that `history` may go on with each line of `right`, and with none of `wrong`.
void ExpectEndings(absl::string_view history, const std::vector<std::string>& right,
                   const std::vector<std::string>& wrong) {
  for (const std::string& call : right) {
    EXPECT_OK(CheckText(absl::StrCat(history, "\nz 90 99 ", call))) << call;
  }
  for (const std::string& call : wrong) {
    EXPECT_THAT(CheckText(absl::StrCat(history, "\nz 90 99 ", call)),
                StatusIs(absl::StatusCode::kFailedPrecondition))
        << call;
  }
}

TEST(CheckerTest, AKeyBeginsAbsent) {
  ExpectEndings("", {"get -> ok absent", "increment 3 -> ok 3", "touch -> failed"},
                {"get -> ok 0", "touch -> ok", "compare-and-set absent 1 -> failed"});
}

TEST(CheckerTest, AReadSeesTheLastWriteThatHasEnded) {
  ExpectEndings("a 1 2 put 1 -> ok \n b 3 4 put 2 -> ok", {"get -> ok 2"},
                {"get -> ok 1", "get -> ok absent"});
  ExpectEndings("a 1 2 put 1 -> ok \n b 3 4 delete -> ok", {"get -> ok absent"}, {"get -> ok 1"});
}

TEST(CheckerTest, CallsThatShareAnInstantMayHaveEitherOrder) {
  ExpectEndings("a 1 2 put 1 -> ok \n b 2 4 put 2 -> ok", {"get -> ok 1", "get -> ok 2"}, {});
}

TEST(CheckerTest, ReadsDoNotGoBackWhileAWriteIsUnderWay) {
  ExpectEndings("a 1 100 put 1 -> ok \n b 3 4 get -> ok 1", {"get -> ok 1"}, {"get -> ok absent"});
}

TEST(CheckerTest, OnlyOneCompareAndSetWins) {
  ExpectEndings("a 1 100 compare-and-set absent 1 -> ok", {"compare-and-set absent 2 -> failed"},
                {"compare-and-set absent 2 -> ok", "compare-and-set 2 3 -> ok"});
}

TEST(CheckerTest, EachIncrementCountsOnce) {
  ExpectEndings("a 1 100 increment 1 -> ok 1", {"increment -3 -> ok -2"},
                {"increment 1 -> ok 1", "increment 1 -> ok 3"});
}

TEST(CheckerTest, AnIncrementDoesNotWrapAround) {
  ExpectEndings("a 1 2 put 9223372036854775807 -> ok", {"increment 1 -> refused"},
                {"increment 1 -> ok -9223372036854775808"});
}

TEST(CheckerTest, ACallThatWasRefusedOrHasFailedHasNoEffect) {
  ExpectEndings("a 1 2 put 1 -> refused \n a 3 4 compare-and-set 7 2 -> failed",
                {"get -> ok absent"}, {"get -> ok 1", "get -> ok 2"});
}

TEST(CheckerTest, AnUnknownOutcomeTakesEffectAtAnyLaterTimeOrNever) {
  ExpectEndings("a 1 2 put 1 -> unknown \n b 3 4 put 2 -> ok \n a 100 101 put 3 -> unknown",
                {"get -> ok 1", "get -> ok 2", "compare-and-set 2 4 -> failed"}, {"get -> ok 3"});
}

TEST(CheckerTest, AnUnknownOutcomeTakesEffectOnlyOnce) {
  ExpectEndings("a 1 2 put 1 -> unknown \n b 3 4 get -> ok 1 \n b 5 6 put 2 -> ok", {"get -> ok 2"},
                {"get -> ok 1"});
  ExpectEndings("a 1 2 increment 1 -> unknown \n a 3 4 increment 1 -> unknown",
                {"get -> ok 1", "get -> ok 2"}, {"get -> ok 3"});
}

TEST(CheckerTest, UnknownOutcomesBuildOnEachOtherInAnyOrder) {
  ExpectEndings(R"(a 1 2 increment 5 -> unknown
                   a 3 4 compare-and-set 10 20 -> unknown
                   a 5 6 put 10 -> unknown)",
                {"get -> ok 25", "get -> ok 15"}, {"get -> ok 30"});
}

TEST(CheckerTest, AValueThatHasExpiredDoesNotComeBack) {
  ExpectEndings("a 1 2 put 1 ttl -> ok", {"get -> ok 1", "get -> ok absent"}, {});
  ExpectEndings("a 1 2 put 1 ttl -> ok \n b 3 4 touch -> failed", {"get -> ok absent"},
                {"get -> ok 1", "increment 1 -> ok 2"});
}

TEST(CheckerTest, ATouchSetsTheTimeToLiveAndAnIncrementKeepsIt) {
  ExpectEndings("a 1 2 put 1 ttl -> ok \n a 3 4 touch -> ok", {}, {"get -> ok absent"});
  ExpectEndings("a 1 2 put 1 -> ok \n a 3 4 touch ttl -> ok", {"get -> ok absent"}, {});
  ExpectEndings("a 1 2 put 1 -> ok \n a 3 4 increment 1 ttl -> ok 2", {}, {"get -> ok absent"});
  ExpectEndings("a 1 2 increment 1 ttl -> ok 1 \n a 3 4 increment 1 -> ok 2", {"get -> ok absent"},
                {});
}

TEST(CheckerTest, AnUnknownOutcomeMayComeBeforeACallThatDoesNotNeedIt) {
  ExpectEndings(R"(a 1 2 put 1 -> ok
                   a 3 4 put 2 -> unknown
                   a 5 6 touch ttl -> ok
                   a 7 8 get -> ok 2)",
                {"get -> ok absent"}, {"get -> ok 1"});
  ExpectEndings(
      "a 1 2 put 1 -> ok \n a 3 4 put 1 ttl -> unknown \n a 5 6 increment 1 -> ok 2 \n"
      "a 7 8 get -> ok 2 \n a 9 10 increment 1 -> ok 1 \n a 11 12 put 5 -> ok",
      {"get -> ok 5"}, {"get -> ok 1"});
}

TEST(CheckerTest, TheCounterExampleShowsTheCallItsSourceAndWhatCameBetween) {
  EXPECT_EQ(CheckText(R"(ann 1 2 put 1 -> ok
                         ann 3 4 put 2 -> ok
                         bob 5 6 get -> ok 2
                         ann 7 8 put 3 -> ok
                         eve 9 10 put 4 -> refused
                         bob 11 12 get -> ok 2
                         ann 13 14 put 5 -> ok)")
                .message(),
            "no order explains the marked call, before which the key was 3:\n"
            "  ann 3 4 put 2 -> ok\n"
            "  ann 7 8 put 3 -> ok\n"
            "> bob 11 12 get -> ok 2");
}

TEST(CheckerTest, SaysSoIfItCannotTell) {
  // Either write explains the first failure, and the other the second. None is left for the third.
  const std::vector<Call> history = ParseHistory(R"(a 1 2 put 1 -> unknown
                                                    a 3 4 delete -> unknown
                                                    b 5 6 put 2 -> ok
                                                    b 7 8 compare-and-set 2 9 -> failed
                                                    b 9 10 put 3 -> ok
                                                    b 11 12 compare-and-set 3 9 -> failed
                                                    b 13 14 put 4 -> ok
                                                    b 15 16 compare-and-set 4 9 -> failed)")
                                        .value();
  EXPECT_THAT(Check(history, 1), StatusIs(absl::StatusCode::kResourceExhausted));
  EXPECT_THAT(Check(history, 2), StatusIs(absl::StatusCode::kFailedPrecondition));
}

TEST(ParseHistoryTest, RefusesALineThatIsNoCall) {
  for (const char* const line :
       {"a", "a 1 2 get -> ok", "a 1 2 get -> ok 1 2", "a 1 x get -> ok 1", "a 2 1 get -> ok 1",
        "a 1 2 append 1 -> ok", "a 1 2 put absent -> ok", "a 1 2 put 1 -> failed", "a 1 2 put 1 ok",
        "a 1 2 put 1 -> perhaps"}) {
    const absl::Status status = ParseHistory(line).status();
    EXPECT_THAT(status, StatusIs(absl::StatusCode::kInvalidArgument)) << line;
    EXPECT_THAT(status.message(), HasSubstr(line));
  }
}

bool IsKnown(const Call& call) {
  return call.outcome == Outcome::kOk || call.outcome == Outcome::kFailed;
}

// The definition, without a short cut: tries every order of the calls that have no bit in `placed`.
bool HasOrder(const std::vector<Call>& history, uint32_t placed, const State& state) {
  int64_t first_end = INT64_MAX;
  for (size_t index = 0; index < history.size(); ++index) {
    if ((placed >> index & 1) != 0 || !IsKnown(history[index])) continue;
    first_end = std::min(first_end, history[index].end);
  }
  if (first_end == INT64_MAX || (state.has_ttl && HasOrder(history, placed, State{}))) return true;
  for (size_t index = 0; index < history.size(); ++index) {
    const Call& next = history[index];
    if ((placed >> index & 1) != 0 || next.outcome == Outcome::kRefused || next.begin > first_end) {
      continue;
    }
    const auto after = IsKnown(next) ? Explain(next, state) : Apply(next.request, state);
    if (after.has_value() && HasOrder(history, placed | 1 << index, *after)) return true;
  }
  return false;
}

struct Workload {
  std::vector<Kind> kinds;
  int64_t call_count = 0;
  uint64_t overlap = 0;  // A call begins and ends up to so many calls away from its effect.
  uint64_t unknown_period = 0;
  uint64_t value_count = 0;  // 0: each value is new, and far from the others.
  bool has_ttl = false;
};

Request DrawRequest(const Workload& workload, int64_t time, const State& state, base::Random& rng) {
  const auto draw_value = [&] {
    return workload.value_count == 0 ? (time + 1) * 1'000'000
                                     : static_cast<int64_t>(rng.Below(workload.value_count));
  };
  Request request{.kind = workload.kinds[rng.Below(workload.kinds.size())]};
  if (request.kind == Kind::kGet || request.kind == Kind::kDelete) return request;
  request.has_ttl = workload.has_ttl && rng.OneIn(3);
  if (request.kind == Kind::kTouch) return request;
  request.value = draw_value();
  if (request.kind == Kind::kIncrement) {
    request.value = workload.value_count == 0 ? 1 : *request.value - 1;
  } else if (request.kind == Kind::kCompareAndSet) {
    request.expected = rng.OneIn(2) ? state.value : rng.OneIn(2) ? Value() : draw_value();
  }
  return request;
}

// Returns what clients see of a key that works.
std::vector<Call> DrawHistory(const Workload& workload, base::Random& rng) {
  std::vector<Call> history;
  State state;
  for (int64_t time = 0; time < workload.call_count; ++time) {
    if (state.has_ttl && rng.OneIn(3)) state = {};
    Call call{.client = "c",
              .begin = time - static_cast<int64_t>(rng.Below(workload.overlap + 1)),
              .end = time + static_cast<int64_t>(rng.Below(workload.overlap + 1)),
              .request = DrawRequest(workload, time, state, rng)};
    const absl::optional<State> after = Apply(call.request, state);
    if (rng.OneIn(workload.unknown_period)) {
      call.end = call.begin;
      if (rng.OneIn(2)) state = after.value_or(state);
    } else {
      call.outcome = after.has_value() ? Outcome::kOk : Outcome::kFailed;
      state = after.value_or(state);
      const Kind kind = call.request.kind;
      if (kind == Kind::kGet || kind == Kind::kIncrement) call.result = state.value;
    }
    history.push_back(call);
  }
  return history;
}

void Spoil(Call& call, base::Random& rng) {
  if (call.result.has_value() && rng.OneIn(2)) {
    call.result = static_cast<int64_t>(rng.Below(4));
  } else if (rng.OneIn(2)) {
    call.outcome = Outcome::kRefused;
    call.result.reset();
  } else {
    call.begin = call.end = static_cast<int64_t>(rng.Below(8));
  }
}

TEST(CheckerTest, AgreesWithBruteForceOnSmallHistories) {
  constexpr int kSeedCount = 10'000;
  std::map<bool, int> counts;
  for (uint64_t seed = 1; seed <= kSeedCount; ++seed) {
    base::Random rng(seed);
    Workload workload{.kinds = {Kind::kGet},
                      .call_count = 8,
                      .overlap = rng.Below(3),
                      .unknown_period = 2 + rng.Below(3),
                      .value_count = 3 * rng.Below(3),
                      .has_ttl = rng.OneIn(2)};
    while (workload.kinds.size() < 5) workload.kinds.push_back(static_cast<Kind>(rng.Below(6)));
    std::vector<Call> history = DrawHistory(workload, rng);
    for (int count = 0; count < 3; ++count) Spoil(history[rng.Below(history.size())], rng);
    std::string text;
    for (const Call& call : history) absl::StrAppend(&text, ToString(call), "\n");
    const bool has_order = HasOrder(history, 0, {});
    ASSERT_EQ(CheckText(text).code(),
              has_order ? absl::StatusCode::kOk : absl::StatusCode::kFailedPrecondition)
        << "seed " << seed << "\n"
        << text;
    ++counts[has_order];
  }
  EXPECT_GT(counts[true], kSeedCount / 5);
  EXPECT_GT(counts[false], kSeedCount / 5);
}

class LongHistoryTest : public testing::TestWithParam<Workload> {};

// A search through the subsets of 500 calls would not end.
TEST_P(LongHistoryTest, IsDecidedThoughEveryThirdOutcomeIsUnknown) {
  Workload workload = GetParam();
  workload.call_count = 1500;
  workload.overlap = 3;
  workload.unknown_period = 3;
  base::Random rng(1);
  std::vector<Call> history = DrawHistory(workload, rng);
  EXPECT_OK(Check(history));

  history.push_back(ParseHistory("late 4000 4001 get -> ok -1").value()[0]);
  const absl::Status verdict = Check(history);
  EXPECT_THAT(verdict, StatusIs(absl::StatusCode::kFailedPrecondition));
  EXPECT_THAT(verdict.message(), HasSubstr("> late"));
  EXPECT_LE(std::count(verdict.message().begin(), verdict.message().end(), '\n'), kShownCallsMax);
}

INSTANTIATE_TEST_SUITE_P(Workloads, LongHistoryTest,
                         testing::Values(Workload{.kinds = {Kind::kGet, Kind::kPut, Kind::kDelete,
                                                            Kind::kCompareAndSet}},
                                         Workload{.kinds = {Kind::kGet, Kind::kIncrement}},
                                         Workload{.kinds = {Kind::kGet, Kind::kPut,
                                                            Kind::kCompareAndSet, Kind::kTouch},
                                                  .has_ttl = true}));

}  // namespace
}  // namespace slipstream::linearizability
