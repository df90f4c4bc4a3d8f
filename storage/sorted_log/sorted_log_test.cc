#include "storage/sorted_log/sorted_log.h"

#include <memory>
#include <utility>

#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/io/memory_file_system.h"
#include "storage/sorted_log/run_reader.h"
#include "storage/testing/small_runs.h"

namespace slipstream::storage {
namespace {

TEST(SortedLogTest, StartsWithoutRuns) {
  const SortedLog sorted_log;
  ASSERT_NE(sorted_log.view().runs, nullptr);
  EXPECT_TRUE(sorted_log.view().runs->runs().empty());
  EXPECT_EQ(sorted_log.view().generation, sorted_log.generation());
}

TEST(SortedLogTest, EveryChangeIsANewGenerationAndLeavesOldViewsAsTheyAre) {
  MemoryFileSystem fs;
  base::Random rng(1);
  ASSERT_OK_AND_ASSIGN(const std::shared_ptr<const SortedRun> run,
                       testing::BuildRun(&fs, testing::DrawRunContent(rng, 3), 1));
  SortedLog sorted_log;
  const SortedLog::View before = sorted_log.view();
  sorted_log.Replace({run});
  const SortedLog::View with_one = sorted_log.view();
  EXPECT_GT(with_one.generation, before.generation);
  EXPECT_EQ(sorted_log.generation(), with_one.generation);
  // To the same list, too: whoever compares must look again.
  sorted_log.Replace({run});
  EXPECT_GT(sorted_log.generation(), with_one.generation);
  sorted_log.Replace({});
  EXPECT_TRUE(before.runs->runs().empty());
  ASSERT_EQ(with_one.runs->runs().size(), 1u);
  const auto found = with_one.runs->Find(testing::NumberedKeyId(0));
  ASSERT_OK(found);
  EXPECT_TRUE(found->has_value());
  EXPECT_TRUE(sorted_log.view().runs->runs().empty());
}

TEST(SortedLogTest, AListOfRunsKeepsItsRunsWhenAnotherIsPutInForce) {
  MemoryFileSystem fs;
  base::Random rng(1);
  ASSERT_OK_AND_ASSIGN(std::shared_ptr<const SortedRun> run,
                       testing::BuildRun(&fs, testing::DrawRunContent(rng, 3), 1));
  const std::weak_ptr<const SortedRun> watched = run;
  SortedLog sorted_log;
  sorted_log.Replace({std::move(run)});
  for (const auto& listed : sorted_log.runs()) {
    sorted_log.Replace({});
    ASSERT_FALSE(watched.expired());
    EXPECT_EQ(listed->number(), 1u);
  }
  EXPECT_TRUE(watched.expired());
}

}  // namespace
}  // namespace slipstream::storage
