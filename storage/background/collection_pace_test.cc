#include "storage/background/collection_pace.h"

#include <cstdint>
#include <utility>

#include "gtest/gtest.h"

namespace slipstream::storage {
namespace {

constexpr uint64_t kStep = CollectionPace::kRecordsPerStep;
constexpr uint64_t kDebtMin = CollectionPace::kDebtRecordsMin;

TEST(CollectionPaceTest, WritersOweNothingAtRest) {
  CollectionPace pace;
  EXPECT_EQ(pace.Charge({.record_count = 100 * kDebtMin}), 0);
  pace.OnWork({});
  EXPECT_FALSE(pace.is_late());
  EXPECT_NE(pace.Charge({.record_count = 100 * kDebtMin}), 0);
  pace.OnRest();
  EXPECT_FALSE(pace.is_late());
  pace.OnWork({});
  EXPECT_FALSE(pace.is_late());
}

TEST(CollectionPaceTest, IsLateBeyondAPartOfTheStore) {
  CollectionPace pace;
  pace.OnWork({.record_count = 10 * kDebtMin * CollectionPace::kDebtDivisor});
  EXPECT_EQ(pace.Charge({.record_count = 10 * kDebtMin}), 0);
  EXPECT_EQ(pace.Charge({.record_count = 1}), 1);
  pace.OnStep();
  EXPECT_FALSE(pace.is_late());
}

TEST(CollectionPaceTest, WritersTakeNoStepWhileAnotherKeepsPace) {
  CollectionPace pace;
  for (int round = 0; round < 100; ++round) {
    pace.OnWork({});
    EXPECT_EQ(pace.Charge({.record_count = kStep}), 0);
    pace.OnStep();
  }
}

TEST(CollectionPaceTest, AWriterPaysForItsOwnRecordsAndBytesAlone) {
  CollectionPace pace;
  pace.OnWork({});
  pace.Charge({.record_count = 100 * kDebtMin});
  EXPECT_EQ(pace.Charge({.record_count = 3 * kStep}), 3);
  EXPECT_EQ(pace.Charge({.bytes = 5 * kStep * CollectionPace::kBytesPerRecord}), 5);
}

TEST(CollectionPaceTest, AStepPaysForUpToFourTimesAsManyRecordsWithMuchSlack) {
  for (const auto& [slack_count, step_count] :
       {std::pair(1, 6), std::pair(3, 3), std::pair(9, 3)}) {
    CollectionPace pace;
    pace.OnWork({}, slack_count * CollectionPace::kSlackBytesPerMore);
    pace.Charge({.record_count = 10'000'000});
    EXPECT_EQ(pace.Charge({.record_count = 12 * kStep}), step_count);
  }
}

TEST(CollectionPaceTest, MayOweMoreWithinTheSlack) {
  CollectionPace pace;
  pace.OnWork({}, 100 * CollectionPace::kSlackBytesPerRecord);
  EXPECT_EQ(pace.Charge({.record_count = kDebtMin + 100}), 0);
  EXPECT_EQ(pace.Charge({.record_count = 1}), 1);
}

}  // namespace
}  // namespace slipstream::storage
