// What an accident leaves behind is healed, and then gone: damaged segments, values that were
// dropped too early, a horizon from the future, and a disk that expired keys have filled.

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/format/segment.h"
#include "storage/testing/engine_fixture.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;
using ::testing::IsEmpty;
using testing::Noon;
using testing::SegmentPath;

uint64_t MsAfterNoon(absl::Duration time) {
  return static_cast<uint64_t>(absl::ToUnixMillis(Noon() + time));
}

class HealingTest : public testing::EngineFixture {
 protected:
  HealingTest() {
    options_.compression = Compression::kNone;
    options_.value_cache_bytes = 0;
  }

  static std::string ValueOf(int number) {
    return absl::StrCat("<", number, ">", std::string(900, 'x'));
  }

  // Fills three segments with key0 and so on, and keeps the records as a peer would have them.
  void Load(uint64_t expires_at_ms = 0) {
    for (int number = 0; number < static_cast<int>(3 * options_.segment_bytes / 1000); ++number) {
      const std::string key = absl::StrCat("key", number);
      const std::string value = ValueOf(number);
      ASSERT_OK(engine_->Write({{.key = key, .value = value, .expires_at_ms = expires_at_ms}},
                               Atomicity::kEach, Noon()));
      records_.push_back(engine_->GetRecord(base::KeyIdOf(key), nullptr).value());
    }
    Sync();
  }
  void Heal() { ASSERT_OK(engine_->Fill(records_, Noon())); }
  void ExpectAll() {
    for (const Record& record : records_) ASSERT_EQ(Value(record.key), record.value) << record.key;
  }
  // Takes steps until the engine has been at rest.
  void Rest() {
    for (int round = 0; round < 3; ++round) {
      for (size_t call = 0; call <= Engine::kRestCalls; ++call) engine_->Maintain().IgnoreError();
      while (engine_->Maintain().value_or(false)) continue;
    }
  }
  void ScrubAll() {
    while (!engine_->Scrub().value().ended_pass) continue;
  }
  void FindLostValues(absl::Time now) {
    while (engine_->FindLostValues(now).value()) continue;
  }
  // An offset within a value.
  uint64_t PlaceIn(uint64_t segment_number) {
    return fs_.Contents(SegmentPath(segment_number)).find(std::string(900, 'x'), 8192) + 450;
  }
  void DropValuesTwoHoursEarly() {
    Load(MsAfterNoon(absl::Hours(1)));
    engine_->AllowDroppingExpired(Noon() + absl::Hours(2));
    Rest();
    engine_->AllowDroppingExpired(Noon());
    ASSERT_EQ(Value("key0"), "absent");
  }

  std::vector<Record> records_;
};

TEST_F(HealingTest, ARecordInQuarantineOutlastsCompactionAndAStartAndCanBeReadAgain) {
  const auto recheck = [this] {
    std::vector<Record> restored;
    for (RecheckStep step{.next = base::KeyId{}}; step.next.has_value();) {
      step = engine_->Recheck(*step.next, Noon()).value();
      restored.insert(restored.end(), step.restored.begin(), step.restored.end());
    }
    return restored;
  };
  // A start reads the log behind the last checkpoint, and would refuse damage there.
  options_.checkpoint_bytes = options_.segment_bytes;
  Open();
  Load();
  const uint64_t place = PlaceIn(2);
  fs_.FlipBit(SegmentPath(2), place, 0);
  ScrubAll();
  Rest();
  ASSERT_OK(engine_->Close());
  // The index of keys is built anew, and cannot read that key.
  options_.key_index = false;
  Open();
  EXPECT_EQ(engine_->stats().damaged_key_count, 1);
  ASSERT_OK(engine_->Close());
  options_.key_index = true;
  Open();
  Rest();
  EXPECT_THAT(recheck(), IsEmpty());

  fs_.FlipBit(SegmentPath(2), place, 0);
  const std::vector<Record> restored = recheck();
  ASSERT_EQ(restored.size(), 1);
  EXPECT_THAT(records_, ::testing::Contains(restored[0]));
  ExpectAll();
  const auto index = engine_->ListKeys({.first = restored[0].key}, KeyOrder::kRising);
  ASSERT_NE(index, nullptr);
  EXPECT_EQ(index->Next(1, 1000, Noon()).value()[0], restored[0].key);
}

TEST_F(HealingTest, ALostSectorCostsItsKeysUntilTheyAreHealedAndThenItsSegmentGoes) {
  Open();
  Load();
  ASSERT_OK(engine_->RaiseFloor({.hlc = engine_->last_hlc()}));
  fs_.LoseSector(SegmentPath(2), PlaceIn(2));
  ScrubAll();
  // A page holds parts of up to six records.
  EXPECT_THAT(engine_->stats().damaged_key_count,
              ::testing::AllOf(::testing::Ge(1), ::testing::Le(6)));
  Rest();
  EXPECT_TRUE(HasSegment(2));
  Heal();
  Rest();
  EXPECT_FALSE(HasSegment(2));
  Open();
  EXPECT_THAT(engine_->recovery_report().damaged, IsEmpty());
  ExpectAll();
}

TEST_F(HealingTest, ADamagedKeyCountsNoMoreOnceItIsCollectable) {
  Open();
  Load(MsAfterNoon(absl::Hours(1)));
  fs_.FlipBit(SegmentPath(2), PlaceIn(2), 0);
  ScrubAll();
  ASSERT_EQ(engine_->stats().damaged_key_count, 1);
  ASSERT_OK(engine_->RaiseFloor(
      {.hlc = engine_->last_hlc(), .expiry_horizon_ms = MsAfterNoon(absl::Hours(2))}));
  for (RecheckStep step{.next = base::KeyId{}}; step.next.has_value();) {
    step = engine_->Recheck(*step.next, Noon() + absl::Hours(2)).value();
    EXPECT_THAT(step.restored, IsEmpty());
  }
  EXPECT_EQ(engine_->stats().damaged_key_count, 0);
}

TEST_F(HealingTest, AnEndOfTheLogThatCannotBeReadIsDamageAndNoTornWrite) {
  options_.on_damage = OnDamage::kServeRest;
  Open();
  ASSERT_OK(engine_->Write({{.key = "last", .value = ValueOf(1)}}, Atomicity::kEach, Noon()));
  Sync();
  const uint64_t place = fs_.Contents(SegmentPath(1)).find(ValueOf(1));
  fs_.LoseSector(SegmentPath(1), place);
  Open();
  EXPECT_FALSE(engine_->recovery_report().tail_cut);
  ASSERT_EQ(engine_->recovery_report().damaged.size(), 1);
  EXPECT_TRUE(engine_->recovery_report().damaged[0].is_open_ended);
}

// The parameter is the segment, and whether its header is hit.
class StartHealingTest : public HealingTest,
                         public ::testing::WithParamInterface<std::tuple<uint64_t, bool>> {};

TEST_P(StartHealingTest, ASegmentWhoseDamageAStartHasFoundGoes) {
  const auto [number, hits_header] = GetParam();
  options_.on_damage = OnDamage::kServeRest;
  Open();
  Load();
  ASSERT_OK(engine_->RaiseFloor({.hlc = engine_->last_hlc()}));
  ASSERT_OK(engine_->Close());
  fs_.Remove(JoinPath(testing::kDirectory, "index")).IgnoreError();
  fs_.LoseSector(SegmentPath(number), hits_header ? 0 : PlaceIn(number));
  Open();
  ASSERT_THAT(engine_->recovery_report().damaged, ::testing::Not(IsEmpty()));
  Heal();
  Rest();
  EXPECT_FALSE(HasSegment(number));
  Sync();
  options_.on_damage = OnDamage::kRefuse;
  Open();
  EXPECT_THAT(engine_->recovery_report().damaged, IsEmpty());
  ExpectAll();
}

INSTANTIATE_TEST_SUITE_P(Places, StartHealingTest,
                         ::testing::Combine(::testing::Values(1, 2, 4), ::testing::Bool()));

TEST_F(HealingTest, ANodeAloneStartsBetweenTheDropsOfTwoSegmentsWhoseDamageItHasAccepted) {
  Open();
  Load();
  ASSERT_OK(engine_->Close());
  fs_.Remove(JoinPath(testing::kDirectory, "index")).IgnoreError();
  for (const uint64_t number : {1, 3}) fs_.FlipBit(SegmentPath(number), PlaceIn(number), 0);
  options_.on_damage = OnDamage::kServeRest;
  Open();
  options_.on_damage = OnDamage::kRefuse;
  while (HasSegment(1)) ASSERT_TRUE(engine_->Maintain().value());
  ASSERT_TRUE(HasSegment(3));
  Open();
  EXPECT_FALSE(engine_->recovery_report().new_actor);
  Rest();
  Open();
  EXPECT_THAT(engine_->recovery_report().damaged, IsEmpty());
}

TEST_F(HealingTest, AValueThatWasDroppedTooEarlyIsDamageUntilAPeerHasSentIt) {
  Open();
  DropValuesTwoHoursEarly();
  FindLostValues(Noon());
  EXPECT_THAT(engine_->Get("key0", Noon()), StatusIs(absl::StatusCode::kDataLoss));
  EXPECT_EQ(engine_->stats().lost_values.count, engine_->stats().damaged_key_count);
  ASSERT_OK(engine_->Apply(records_, Atomicity::kEach, Noon()));
  ExpectAll();
  Sync();
  Open();
  ExpectAll();
  FindLostValues(Noon());
  EXPECT_EQ(engine_->stats().damaged_key_count, 0);
}

TEST_F(HealingTest, ALostValueLeavesQuarantineWhenItHasExpired) {
  Open();
  DropValuesTwoHoursEarly();
  FindLostValues(Noon() + absl::Hours(1));
  EXPECT_EQ(engine_->stats().damaged_key_count, 0);
  FindLostValues(Noon());
  EXPECT_GT(engine_->stats().damaged_key_count, 0);
  FindLostValues(Noon() + absl::Hours(1));
  EXPECT_EQ(engine_->stats().damaged_key_count, 0);
  EXPECT_EQ(Value("key0"), "absent");
}

TEST_F(HealingTest, TheLimitForDroppingFollowsTheClockBack) {
  Open();
  engine_->AllowDroppingExpired(Noon() + absl::Hours(2));
  engine_->AllowDroppingExpired(Noon());
  Load(MsAfterNoon(absl::Hours(1)));
  Rest();
  ExpectAll();
}

TEST_F(HealingTest, AHorizonFromTheFutureBindsOnlyTheWritesBeforeIt) {
  Open();
  const uint64_t in_an_hour = MsAfterNoon(absl::Hours(1));
  ASSERT_OK(engine_->Write({{.key = "old", .value = "v", .expires_at_ms = in_an_hour}},
                           Atomicity::kEach, Noon()));
  Floor floor{.hlc = engine_->last_hlc(), .expiry_horizon_ms = MsAfterNoon(absl::Hours(2))};
  ASSERT_OK(engine_->RaiseFloor(floor));
  Load(in_an_hour);
  Rest();
  floor.Restart(
      {.hlc = engine_->last_hlc(), .expiry_horizon_ms = MsAfterNoon(absl::ZeroDuration())});
  ASSERT_OK(engine_->RaiseFloor(floor));
  Rest();
  Open();
  EXPECT_EQ(engine_->floor(), floor);
  EXPECT_EQ(Value("old"), "absent");
  ExpectAll();
}

class FilledDiskTest : public HealingTest {
 protected:
  // As in a real store, such a segment is longer than all small files together.
  static constexpr uint64_t kLongSegmentBytes = 128 << 10;

  FilledDiskTest() { options_.reserve_segments = 1; }

  // Puts small keys until the disk is full, and returns how many.
  int Fill(absl::string_view prefix, uint64_t expires_at_ms, int count_max = 1 << 20,
           size_t tail_bytes = 0) {
    for (int count = 0; count < count_max; ++count) {
      const std::string key = absl::StrCat(prefix, count, std::string(tail_bytes, '-'));
      const auto written = engine_->Write(
          {{.key = key, .value = "1", .expires_at_ms = expires_at_ms}}, Atomicity::kEach, Noon());
      if (!written.ok()) return count;
      if (count % 32 == 0) engine_->Maintain().IgnoreError();
    }
    return count_max;
  }
};

TEST_F(FilledDiskTest, TakesWritesAgainWhenTheSmallKeysThatFilledItHaveExpired) {
  fs_.set_capacity_bytes(4 << 20);
  Open();
  ASSERT_EQ(Fill("lasting", 0, 2000), 2000);
  const uint64_t soon = MsAfterNoon(absl::Seconds(1));
  const int count = Fill("burst", soon);
  ASSERT_GT(count, 4000);
  Rest();
  ASSERT_OK(engine_->RaiseFloor({.hlc = engine_->last_hlc(), .expiry_horizon_ms = soon}));
  Rest();
  EXPECT_EQ(Fill("later", 0, count / 2), count / 2);
  EXPECT_EQ(Value("lasting0"), "1");
}

TEST_F(FilledDiskTest, StillTakesThePeersRecordsWhenItRefusesPuts) {
  options_.segment_bytes = kLongSegmentBytes;
  fs_.set_capacity_bytes(4 << 20);
  Open();
  Fill("burst", MsAfterNoon(absl::Seconds(1)));
  Rest();
  Fill("more", MsAfterNoon(absl::Seconds(1)));
  ASSERT_THAT(Put("key", "value"), StatusIs(absl::StatusCode::kResourceExhausted));
  const Record record{.key = "of a peer",
                      .value = std::string(options_.segment_bytes / 8, 'v'),
                      .version = {engine_->last_hlc() + 1, base::ActorId{7}},
                      .sequence = 1};
  EXPECT_OK(engine_->Apply({record}, Atomicity::kEach, Noon()));
}

TEST_F(FilledDiskTest, KeepsNoRoomFromThePeersRecordsForASpillThatCannotFit) {
  options_.segment_bytes = kLongSegmentBytes;
  Open();
  const auto apply = [this](uint64_t number) {
    const Record tombstone{.key = absl::StrCat(number, std::string(900, 'k')),
                           .version = {engine_->last_hlc() + 1, base::ActorId{7}},
                           .sequence = number,
                           .tombstone = true};
    return engine_->Apply({tombstone}, Atomicity::kEach, Noon()).status();
  };
  for (uint64_t number = 1; number <= 2000; ++number) ASSERT_OK(apply(number));
  // The recent keys take more than that, and the further records a third.
  fs_.set_capacity_bytes(fs_.used_bytes() + 1'500'000);
  Rest();
  for (uint64_t number = 2001; number <= 2500; ++number) ASSERT_OK(apply(number)) << number;
}

TEST_F(FilledDiskTest, GetsBackWhatLongKeysHaveTakenInTheIndexOfKeys) {
  constexpr uint64_t kCapacityBytes = 4 << 20;
  fs_.set_capacity_bytes(kCapacityBytes);
  options_.recent_keys_bytes = 256 << 10;
  Open();
  const uint64_t soon = MsAfterNoon(absl::Seconds(1));
  for (int burst = 0; burst < 8; ++burst) {
    ASSERT_GT(Fill(absl::StrCat(burst, "/"), soon, 1 << 20, /*tail_bytes=*/50), 3000) << burst;
    ASSERT_OK(engine_->RaiseFloor({.hlc = engine_->last_hlc(), .expiry_horizon_ms = soon}));
    Rest();
    EXPECT_LT(fs_.used_bytes(), kCapacityBytes / 4) << burst;
    EXPECT_EQ(engine_->stats().key_index_share, 1) << burst;
  }
}

TEST_F(FilledDiskTest, TakesDeletesWhenTheSpaceOfItsReserveIsALittleShort) {
  options_.segment_bytes = 256 << 10;
  options_.frame_bytes_target = options_.unflushed_bytes_max = 64 << 10;
  Open();
  Rest();
  fs_.set_capacity_bytes(fs_.used_bytes() + options_.segment_bytes * 3 / 2);
  int count = 0;
  while (Put(absl::StrCat(count), ValueOf(count)).ok()) ++count;
  fs_.set_capacity_bytes(fs_.used_bytes());
  bool is_short = false;
  for (int number = 0; number < count; ++number) {
    // Another program takes a page of the first segment that compaction frees.
    while (!is_short && engine_->Maintain().value_or(false)) {
      is_short = fs_.FreeBytes("") >= options_.segment_bytes;
      if (is_short) fs_.set_capacity_bytes(fs_.used_bytes() + options_.segment_bytes - 4096);
    }
    ASSERT_OK(Delete(absl::StrCat(number))) << number << " of " << count;
    Sync();
  }
  EXPECT_TRUE(is_short);
}

TEST_F(FilledDiskTest, StopsAndStartsWithoutAFreeByte) {
  Open();
  ASSERT_OK(Put("kept", "1"));
  ASSERT_OK(Put("doomed", "2"));
  Rest();
  fs_.set_capacity_bytes(1);
  ASSERT_OK(engine_->Close());
  engine_.reset();
  Open();
  EXPECT_TRUE(engine_->recovery_report().clean);
  EXPECT_EQ(Value("kept"), "1");
  EXPECT_OK(Delete("doomed"));
}

TEST_F(FilledDiskTest, TakesLogoutsWithinAnAllowance) {
  options_.segment_bytes = kLongSegmentBytes;
  fs_.set_capacity_bytes(2 << 20);
  Open();
  Fill("lasting", 0);
  Rest();
  // The records of peers take what puts have left to them.
  for (uint64_t number = 1;; ++number) {
    const Record record{.key = absl::StrCat("more", number),
                        .version = {engine_->last_hlc() + 1, base::ActorId{7}},
                        .sequence = number};
    if (!engine_->Apply({record}, Atomicity::kEach, Noon()).ok()) break;
  }
  int count = 0;
  const auto log_out = [this, &count] {
    const std::string key = absl::StrCat("session", count);
    const std::string marker = absl::StrCat("logout:", key);
    return engine_->Write({{.key = marker, .expires_at_ms = MsAfterNoon(absl::Hours(1))},
                           {.kind = Mutation::Kind::kDelete, .key = key}},
                          Atomicity::kAll, Noon());
  };
  while (log_out().ok()) ++count;
  EXPECT_GT(count, 0);
  // Each takes three records.
  EXPECT_LE(count * 3 * 80, options_.segment_bytes / 8);
  EXPECT_OK(Delete("lasting0"));
}

}  // namespace
}  // namespace slipstream::storage
