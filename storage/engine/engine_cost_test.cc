// What background work and a peer's reads cost, counted in steps, reads and bytes.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/floor.h"
#include "storage/io/memory_file_system.h"
#include "storage/options.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using base::testing::IsOkAndHolds;
using testing::Noon;

class EngineCostTest : public testing::EngineFixture {
 protected:
  // So many puts fill some three segments.
  static constexpr int kKeyCount = 2000;

  EngineCostTest() {
    options_.compression = Compression::kNone;
    options_.segment_bytes = 128 << 10;
    options_.frame_bytes_target = options_.unflushed_bytes_max = 60 << 10;
  }

  // Puts every `stride`-th of `count` keys.
  void PutKeys(int count, int stride = 1, uint64_t expires_at_ms = 0) {
    for (int i = 0; i < count; i += stride) PutUntil(absl::StrCat("key", i), expires_at_ms);
    Sync();
  }
  void PutUntil(absl::string_view key, uint64_t expires_at_ms) {
    ASSERT_OK(engine_->Write({{.key = key, .value = value_, .expires_at_ms = expires_at_ms}},
                             Atomicity::kEach, Noon()));
  }
  void OpenCold() {
    options_.checkpoint_bytes = 1 << 20;
    Open();
    PutKeys(kKeyCount);
    ASSERT_OK(engine_->Close());
    Open();
    ASSERT_EQ(engine_->stats().live_key_count, 0);
  }
  // Leaves three segments half dead, which is beyond the dead share and within the slack.
  void OpenHalfDead() {
    options_.compaction_slack_segments = 4;
    Open();
    PutKeys(kKeyCount);
    PutKeys(kKeyCount, 2);
    Settle();
    ASSERT_EQ(engine_->stats().copied_bytes, 0);
  }
  uint64_t read_count() { return fs_.call_count(MemoryFileSystem::Operation::kRead); }

  const std::string value_ = std::string(100, 'x');
  const uint64_t noon_ms_ = static_cast<uint64_t>(absl::ToUnixMillis(Noon()));
};

TEST_F(EngineCostTest, CountSurveyAndSweepTakeAStepEachBesideManyLastingKeys) {
  Open();
  PutKeys(40'000);
  PutUntil("expired", noon_ms_);
  PutUntil("renewed", noon_ms_);
  PutUntil("renewed", noon_ms_ + 1);
  ASSERT_OK(Delete("deleted"));
  Sync();
  Settle();

  EXPECT_THAT(engine_->CountExpired(Noon()), IsOkAndHolds(false));
  EXPECT_EQ(engine_->expired_count(), 1);

  const Floor floor{.hlc = engine_->last_hlc(), .expiry_horizon_ms = noon_ms_};
  std::vector<base::KeyId> found;
  const auto note = [&found](const Entry& entry) { found.push_back(entry.key_id); };
  EXPECT_FALSE(engine_->VisitCollectable(floor, {}, note).value().has_value());
  EXPECT_THAT(found,
              ::testing::UnorderedElementsAre(base::KeyIdOf("expired"), base::KeyIdOf("deleted")));

  ASSERT_OK(engine_->RaiseFloor(floor));
  ASSERT_OK(engine_->Maintain());
  EXPECT_EQ(engine_->stats().swept_floor, floor);
}

TEST_F(EngineCostTest, AWalkOverColdKeysReadsOnlyThePagesThatAreDue) {
  options_.checkpoint_bytes = 1 << 20;
  Open();
  PutKeys(20'000, 1, noon_ms_ + 3'600'000);
  for (const char* key : {"expires", "renewed", "renewed in memory"}) PutUntil(key, noon_ms_ + 1);
  ASSERT_OK(engine_->Close());
  Open();
  PutUntil("renewed", 0);
  PutKeys(kKeyCount, 1, noon_ms_ + 3'600'000);  // Enough for a second run.
  ASSERT_OK(engine_->Close());
  Open();
  PutUntil("renewed in memory", 0);
  ASSERT_EQ(engine_->stats().live_key_count, 1);
  const auto count_after = [this](absl::Duration time) {
    while (engine_->CountExpired(Noon() + time).value()) {
    }
    return engine_->expired_count();
  };
  EXPECT_EQ(count_after(absl::ZeroDuration()), 0);

  const uint64_t reads_before = read_count();
  EXPECT_EQ(count_after(absl::Minutes(1)), 1);
  // Four of some 480 pages: those of the three keys, and that of the renewal.
  EXPECT_LE(read_count() - reads_before, 4);
  EXPECT_EQ(count_after(absl::Hours(1)), 20'001);
}

TEST_F(EngineCostTest, ADeadSegmentLeavesUnread) {
  options_.compaction_dead_share = 1;
  Open();
  PutKeys(kKeyCount);
  PutKeys(kKeyCount);
  const uint64_t reads_before = read_count();
  Settle();
  EXPECT_GE(engine_->stats().compacted_segment_count, 2);
  EXPECT_EQ(read_count(), reads_before);
  Open();
  EXPECT_EQ(Letters(kKeyCount), std::string(kKeyCount, 'x'));
}

TEST_F(EngineCostTest, SegmentsThatExpireWithinTheSlackCostFewCopiesAndLeaveTheIndexOfKeys) {
  options_.compaction_slack_segments = 8;
  options_.recent_keys_bytes = 64 << 10;
  Open();
  constexpr uint64_t kRoundCount = 200;
  constexpr uint64_t kKeysPerRound = 200;
  for (uint64_t round = 0; round < kRoundCount; ++round) {
    for (uint64_t i = 0; i < kKeysPerRound; ++i)
      PutUntil(absl::StrCat(rng_.Next()), noon_ms_ + round + 10);
    ASSERT_OK(
        engine_->RaiseFloor({.hlc = engine_->last_hlc(), .expiry_horizon_ms = noon_ms_ + round}));
    Settle();
    ASSERT_LE(engine_->stats().segment_count, 16) << round;
  }
  const EngineStats stats = engine_->stats();
  // A remnant of each would be half. As expired bytes are an estimate, a few segments go early.
  EXPECT_LT(stats.copied_bytes, stats.appended_bytes / 20);
  // A key has some 19 bytes.
  EXPECT_LT(stats.key_index_bytes, kRoundCount * kKeysPerRound * 19 / 2);
}

TEST_F(EngineCostTest, TheSlackEndsAtRest) {
  OpenHalfDead();
  for (size_t call = 0; call <= Engine::kRestCalls; ++call) Settle();
  EXPECT_GE(engine_->stats().compacted_segment_count, 2);
}

TEST_F(EngineCostTest, TheSlackFadesUnderALightLoad) {
  OpenHalfDead();
  for (int call = 0; call < 1500; ++call) {
    if (call % 50 == 0) ASSERT_OK(Put("trickle", ""));
    Settle();
  }
  EXPECT_GT(engine_->stats().copied_bytes, 0);
}

TEST_F(EngineCostTest, TheSlackYieldsBeforeTheDiskIsFull) {
  options_.reserve_segments = 0;  // With the headroom, this disk would be full already.
  OpenHalfDead();
  fs_.set_capacity_bytes(fs_.used_bytes() + 3 * options_.segment_bytes);
  Settle();
  EXPECT_GT(engine_->stats().copied_bytes, 0);
}

TEST_F(EngineCostTest, TheSlackIsBounded) {
  OpenHalfDead();
  for (int put = 0; put < 10 * kKeyCount; ++put) {
    PutUntil(absl::StrCat("key", rng_.Below(kKeyCount)), 0);
    if (put % 200 != 0) continue;
    Sync();
    Settle();
    ASSERT_LE(engine_->stats().dead_bytes, 4 * options_.segment_bytes);
  }
}

TEST_F(EngineCostTest, AStartWarmsUpBeforeOtherWork) {
  OpenCold();
  for (int round = 0; round < 3; ++round) PutKeys(kKeyCount / 4);
  while (!engine_->stats().complete) ASSERT_THAT(engine_->Maintain(), IsOkAndHolds(true));
  EXPECT_EQ(engine_->stats().compacted_segment_count, 0);
  Settle();
  EXPECT_GT(engine_->stats().compacted_segment_count, 0);
}

TEST_F(EngineCostTest, RecordsForAPeerBringNoEntriesIntoMemory) {
  OpenCold();
  ASSERT_OK(Put("key0", "new"));
  std::vector<base::KeyId> key_ids;
  for (int i = 0; i < kKeyCount; ++i) key_ids.push_back(base::KeyIdOf(absl::StrCat("key", i)));
  const auto records = engine_->GetRecords(key_ids, SIZE_MAX);
  for (int i = 0; i < kKeyCount; ++i) {
    ASSERT_EQ(records.at(i).value().key, absl::StrCat("key", i));
    ASSERT_EQ(records[i]->value, i == 0 ? "new" : value_);
  }
  EXPECT_EQ(engine_->stats().live_key_count, 1);
}

}  // namespace
}  // namespace slipstream::storage
