// A fixed set of seeds, for every change. More: bazel run //tests/sim:sim_main.
#include <cstdint>
#include <set>

#include "base/testing/sample.h"
#include "gtest/gtest.h"
#include "tests/sim/simulation.h"

namespace slipstream::sim {
namespace {

testing::AssertionResult KeptAllPromises(const SimulationResult& result) {
  if (!result.failure.has_value()) return testing::AssertionSuccess();
  return testing::AssertionFailure()
         << result.trace_tail << "\nseed " << result.seed << " broke " << result.failure->invariant
         << ": " << result.failure->what
         << "\nrun again: bazel run //tests/sim:sim_main -- --seed=" << result.seed;
}

// Returns the seeds from 1 to `count`; in the sample, the first tenth of them.
auto SeedsUpTo(uint64_t count) {
  return testing::Range<uint64_t>(1, (base::testing::IsSample() ? count / 10 : count) + 1);
}

class SimTest : public testing::TestWithParam<uint64_t> {};

TEST_P(SimTest, KeepsAllPromises) {
  const SimulationResult result = RunSimulation(GetParam());
  EXPECT_TRUE(KeptAllPromises(result));
  EXPECT_GT(result.operation_count, 0);
}

TEST_P(SimTest, KeepsAllPromisesWhileMembersChangeAndDeletesAreForgotten) {
  const SimulationResult result = RunSimulation(GetParam(), Kind::kChurn);
  EXPECT_TRUE(KeptAllPromises(result)) << "with --churn";
  EXPECT_GT(result.operation_count, 0);
}

TEST_P(SimTest, KeepsAllPromisesWhileFaultsAimAtTheLeader) {
  EXPECT_TRUE(KeptAllPromises(RunSimulation(GetParam(), Kind::kSerial))) << "with --serial";
}

TEST_P(SimTest, KeepsAllPromisesWhenOneMachineOfAClusterWithAPastHasAnAccident) {
  EXPECT_TRUE(KeptAllPromises(RunSimulation(GetParam(), Kind::kPast))) << "with --past";
}

TEST_P(SimTest, KeepsMirrorsEqualAndLosesNoUpload) {
  EXPECT_TRUE(KeptAllPromises(RunSimulation(GetParam(), Kind::kEdges))) << "with --edges";
}

TEST_P(SimTest, KeepsOneNodeOfARedisGroupActive) {
  const SimulationResult result = RunSimulation(GetParam(), Kind::kGroups);
  EXPECT_TRUE(KeptAllPromises(result)) << "with --groups";
  EXPECT_GT(result.operation_count, 0);
}

INSTANTIATE_TEST_SUITE_P(Seeds, SimTest, SeedsUpTo(kTestedSeedCount),
                         testing::PrintToStringParamName());

TEST(LostValueSimTest, IsNoFaultOfTheMarksWhenItHasExpiredOverARestart) {
  EXPECT_TRUE(KeptAllPromises(RunSimulation(812559)));
}

TEST(LostValueSimTest, IsInheritedByANewDiskAndThenHealed) {
  EXPECT_TRUE(KeptAllPromises(RunSimulation(822083)));
}

TEST(HangingLeaderSimTest, IsNamedByAPeerWhoseCallAlreadyWaitsForItsDisk) {
  EXPECT_TRUE(KeptAllPromises(RunSimulation(551037, Kind::kSerial))) << "with --serial";
}

TEST(LongSimTest, KeepsAllPromisesWhereSpillsCompactionAndFaultsMeet) {
  const SimulationResult result = RunSimulation(2, Kind::kLong);
  EXPECT_TRUE(KeptAllPromises(result)) << "with --long";
  // If what seeds draw has changed, another one may be needed.
  EXPECT_GT(result.level_count, 0);
  EXPECT_GT(result.evicted_count, 0);
  EXPECT_GT(result.compacted_segment_count, 0);
  EXPECT_GT(result.fault_count, result.node_count);
}

class WideSimTest : public testing::TestWithParam<uint64_t> {};

TEST_P(WideSimTest, KeepsAllPromisesWhileNodesTakeTurnsAtGossip) {
  const SimulationResult result = RunSimulation(GetParam(), Kind::kWide);
  EXPECT_TRUE(KeptAllPromises(result)) << "with --wide";
  EXPECT_GT(result.operation_count, 0);
}

INSTANTIATE_TEST_SUITE_P(Seeds, WideSimTest, SeedsUpTo(12), testing::PrintToStringParamName());

class MachinesSimTest : public testing::TestWithParam<uint64_t> {};

TEST_P(MachinesSimTest, IsAsGoodAsNewAfterWrongClocksAndBadDisks) {
  EXPECT_TRUE(KeptAllPromises(RunSimulation(GetParam(), Kind::kMachines))) << "with --machines";
}

INSTANTIATE_TEST_SUITE_P(Seeds, MachinesSimTest, SeedsUpTo(40), testing::PrintToStringParamName());

class PlainSimTest : public testing::TestWithParam<uint64_t> {};

TEST_P(PlainSimTest, GivesAClientThatNamesNoOptionTheRightAnswerOrAnError) {
  EXPECT_TRUE(KeptAllPromises(RunSimulation(GetParam(), Kind::kPlain))) << "with --plain";
}

// The sample begins with each of the twelve accidents once.
INSTANTIATE_TEST_SUITE_P(Seeds, PlainSimTest, SeedsUpTo(120), testing::PrintToStringParamName());

// A cluster that refuses every call is linearizable, too.
TEST(SerialSimTest, HasCallsSucceedInMostRunsAndLeadersReplacedInSeveral) {
  for (const Kind kind : {Kind::kShort, Kind::kChurn, Kind::kSerial}) {
    int served_count = 0;
    int replaced_count = 0;
    for (const uint64_t seed : {3, 11, 15, 19, 27}) {
      const SimulationResult result = RunSimulation(seed, kind);
      if (result.serial_count >= 20) ++served_count;
      if (result.term_count >= 2) ++replaced_count;
    }
    EXPECT_GE(served_count, 3) << static_cast<int>(kind);
    EXPECT_GE(replaced_count, 2) << static_cast<int>(kind);
  }
}

// In this seed a call is refused at once, from within the callback of its poll.
TEST(SimSeedsTest, LetACallEndWhileTheServiceStillUsesItsHost) {
  EXPECT_TRUE(KeptAllPromises(RunSimulation(28040589)));
}

TEST(SimSeedsTest, DecideEverything) {
  std::set<uint64_t> hashes;
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    const uint64_t hash = RunSimulation(seed).trace_hash;
    EXPECT_EQ(RunSimulation(seed).trace_hash, hash) << seed;
    EXPECT_TRUE(hashes.insert(hash).second) << seed;
  }
}

}  // namespace
}  // namespace slipstream::sim
