#include "node/service/command_run.h"

#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gossip/marks/level.h"
#include "gtest/gtest.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

using Kind = Command::Kind;
using Is = storage::Precondition::Kind;

class CommandRunTest : public testing::Test {
 protected:
  CommandRunTest() { cluster_.Step(); }  // The node founds its cluster.

  Effect Run(const Command& command) {
    return RunCommand(cluster_.service(0), command, {}).value();
  }
  // Returns the sum, or why there is none.
  std::string Add(const std::string& value, int64_t by) {
    cluster_.Put(0, "k", value);
    const Effect effect = Run({.kind = Kind::kIncrement, .key = "k", .by = by});
    EXPECT_EQ(cluster_.Get(0, "k"), effect.refusal.ok() ? effect.result.value : value);
    return effect.refusal.ok() ? effect.result.value : base::ReasonOf(effect.refusal);
  }
  uint64_t In(absl::Duration duration) { return absl::ToUnixMillis(cluster_.now() + duration); }

  ReplicaCluster cluster_{1};
};

TEST_F(CommandRunTest, AnIncrementTakesDecimalNumbersOnly) {
  EXPECT_EQ(Add("41", 1), "42");
  EXPECT_EQ(Add("-007", -3), "-10");
  for (const char* const text : {"", " 1", "1\n", "+1", "1.0", "0x1", "-", "9223372036854775808"}) {
    EXPECT_EQ(Add(text, 1), kReasonNotANumber) << text;
  }
}

TEST_F(CommandRunTest, AnIncrementGoesUpToTheEndsOf64Bits) {
  constexpr int64_t kMax = std::numeric_limits<int64_t>::max();
  constexpr int64_t kMin = std::numeric_limits<int64_t>::min();
  EXPECT_EQ(Add("1", kMax - 1), absl::StrCat(kMax));
  EXPECT_EQ(Add("1", kMax), kReasonNumberOverflow);
  EXPECT_EQ(Add("0", kMin), absl::StrCat(kMin));
  EXPECT_EQ(Add("-1", kMin), kReasonNumberOverflow);
}

TEST_F(CommandRunTest, AnIncrementGivesItsTimeToLiveOnlyToAKeyThatItCreates) {
  const Command increment{.kind = Kind::kIncrement, .key = "k", .ttl = absl::Seconds(10), .by = 5};
  const uint64_t expires_at_ms = In(absl::Seconds(10));
  EXPECT_EQ(Run(increment).result.expires_at_ms, expires_at_ms);
  cluster_.Run(absl::Seconds(9));
  EXPECT_EQ(Run(increment).result.expires_at_ms, expires_at_ms);
  EXPECT_EQ(cluster_.Get(0, "k"), "10");
  cluster_.Run(absl::Seconds(1));
  EXPECT_EQ(Run(increment).result.expires_at_ms, In(absl::Seconds(10)));
  EXPECT_EQ(cluster_.Get(0, "k"), "5");
}

TEST_F(CommandRunTest, ATouchKeepsTheValue) {
  Run({.kind = Kind::kPut, .key = "k", .value = "v", .ttl = absl::Seconds(1)});
  Run({.kind = Kind::kTouch, .key = "k", .ttl = absl::Seconds(10)});
  cluster_.Run(absl::Seconds(9));
  EXPECT_OK(Run({.kind = Kind::kTouch, .key = "k"}).refusal);
  cluster_.Run(absl::Seconds(9));
  EXPECT_EQ(cluster_.Get(0, "k"), "v");
}

TEST_F(CommandRunTest, AKeyThatIsGoneIsNotBroughtBack) {
  Run({.kind = Kind::kPut, .key = "expired", .value = "1", .ttl = absl::Seconds(1)});
  cluster_.Delete(0, "deleted");
  cluster_.Run(absl::Seconds(1));
  for (const char* const key : {"expired", "deleted", "never put"}) {
    for (const Kind kind : {Kind::kTouch, Kind::kIncrement}) {
      const Effect effect = Run({.kind = kind, .key = key, .must_exist = true});
      EXPECT_EQ(base::ReasonOf(effect.refusal), base::kReasonKeyNotFound) << key;
      EXPECT_EQ(effect.wrote, Effect::Wrote::kNothing) << key;
    }
  }
}

TEST_F(CommandRunTest, ALeaderComparesAVersionBeforeItWritesTheStateAgain) {
  const base::Version version = cluster_.Put(0, "k", "v").versions[0];
  const Command compare{.kind = Kind::kCompare,
                        .key = "k",
                        .conditions = {{.kind = Is::kVersion, .version = version}}};
  const Effect effect =
      RunCommand(cluster_.service(0), compare,
                 {.term = 1, .begin = version.hlc, .end = ~base::Hlc{0}}, Polled::kYes)
          .value();
  EXPECT_OK(effect.refusal);
  EXPECT_EQ(effect.wrote, Effect::Wrote::kSameState);
  EXPECT_GT(effect.result.version, version);
  EXPECT_EQ(cluster_.Get(0, "k"), "v");
}

TEST_F(CommandRunTest, ALeaderSignsWithinItsWindow) {
  const base::Hlc begin = base::HlcFromTime(cluster_.now() + absl::Seconds(1));
  const gossip::Lead lead{.term = 1, .begin = begin, .end = begin + 1};
  const Command increment{.kind = Kind::kIncrement, .key = "k", .by = 1};
  EXPECT_EQ(
      RunCommand(cluster_.service(0), increment, lead, Polled::kYes).value().result.version.hlc,
      lead.end);
  EXPECT_TRUE(absl::IsOutOfRange(RunCommand(cluster_.service(0), increment, lead).status()));
  EXPECT_EQ(cluster_.Get(0, "k"), "1");
}

TEST(CommandOfTest, TakesOneKeyOnly) {
  EXPECT_OK(CommandOf({{.key = "a"}, {.key = "a"}}, {{.key = "a"}}));
  for (const absl::Status& refusal :
       {CommandOf({}, {}).status(), CommandOf({{.key = "a"}}, {{.key = "b"}}).status(),
        CommandOf({{.key = "a"}, {.key = "b"}}, {}).status(),
        CommandOf({}, {{.key = "a"}, {.key = "a"}}).status()}) {
    EXPECT_EQ(base::ReasonOf(refusal), gossip::kReasonSerialOneKey);
  }
}

}  // namespace
}  // namespace slipstream::node
