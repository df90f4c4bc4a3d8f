// Keys whose bounds have lapsed leave the log and the key index without being read.

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/format/index_file.h"
#include "storage/key_list.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using testing::kDirectory;
using testing::Noon;
using testing::SegmentPath;

uint64_t MsAt(absl::Duration after_noon) {
  return static_cast<uint64_t>(absl::ToUnixMillis(Noon() + after_noon));
}

class LapseTest : public testing::EngineFixture {
 protected:
  LapseTest() {
    options_.compression = Compression::kNone;
    options_.segment_bytes = 128 << 10;
    options_.frame_bytes_target = options_.unflushed_bytes_max = 60 << 10;
  }

  // Writes somewhat more than a segment.
  void PutExpiring() {
    for (int i = 0; i < 150; ++i) {
      const std::string key = absl::StrCat("expiring", ++key_count_);
      ASSERT_OK(
          engine_->Write({{.key = key, .value = value_, .expires_at_ms = MsAt(absl::Seconds(1))}},
                         Atomicity::kEach, Noon()));
    }
    Sync();
  }

  // Lets the floor pass the first minute. Compaction comes after the sweep.
  void Collect() {
    engine_->PauseCompaction(true);
    ASSERT_OK(engine_->RaiseFloor({.hlc = base::HlcFromTime(Noon() + absl::Minutes(1)),
                                   .expiry_horizon_ms = MsAt(absl::Minutes(1))}));
    Settle();
    engine_->PauseCompaction(false);
    for (uint64_t i = 0; i <= 2 * Engine::kRestCalls; ++i) Settle();
  }

  // Compaction finds this damage if it reads the first segment.
  void DamageFirstSegment() {
    fs_.FlipBit(SegmentPath(1), fs_.Contents(SegmentPath(1)).find("expiring2"), 0);
  }

  const std::string value_ = std::string(900, 'x');
  int key_count_ = 0;
};

TEST_F(LapseTest, ASegmentWhoseKeysHaveAllExpiredIsNotRead) {
  Open();
  PutExpiring();
  ASSERT_OK(Delete("expiring1"));
  PutExpiring();
  DamageFirstSegment();
  Collect();
  EXPECT_FALSE(HasSegment(1));
  EXPECT_THAT(engine_->TakeFoundDamage(), ::testing::IsEmpty());
  EXPECT_EQ(engine_->stats().key_index_bytes, 0);
}

TEST_F(LapseTest, AKeyThatNeverExpiresKeepsItsValue) {
  Open();
  ASSERT_OK(Put("stays", "value"));
  PutExpiring();
  Collect();
  EXPECT_FALSE(HasSegment(1));
  EXPECT_EQ(Value("stays"), "value");
}

TEST_F(LapseTest, SoDoesOneThatExpiresLater) {
  Open();
  ASSERT_OK(
      engine_->Write({{.key = "stays", .value = "value", .expires_at_ms = MsAt(absl::Hours(1))}},
                     Atomicity::kEach, Noon()));
  PutExpiring();
  Collect();
  EXPECT_FALSE(HasSegment(1));
  EXPECT_EQ(Value("stays"), "value");
  EXPECT_THAT(engine_->ListKeys({}, KeyOrder::kRising)->Next(9, 999, Noon())->views(),
              ::testing::ElementsAre("stays"));
}

TEST_F(LapseTest, SoDoTheKeysOfATransactionOfSeveralFrames) {
  options_.frame_bytes_target = 4096;
  Open();
  std::vector<std::string> keys;
  for (int i = 0; i < 12; ++i) keys.push_back(absl::StrCat("stays", i));
  std::vector<Mutation> mutations;
  for (const std::string& key : keys) mutations.push_back({.key = key, .value = value_});
  ASSERT_OK(engine_->Transact({}, mutations, Noon()));
  PutExpiring();
  Collect();
  for (const std::string& key : keys) ASSERT_EQ(Value(key), value_);
}

TEST_F(LapseTest, SoDoesAKeyFromBeforeTheStart) {
  Open();
  ASSERT_OK(Put("stays", "value"));
  ASSERT_OK(engine_->Close());
  Open();
  PutExpiring();
  Collect();
  EXPECT_EQ(Value("stays"), "value");
}

TEST_F(LapseTest, AnExpiredPutGoesOnHidingAnOlderValue) {
  Open();
  ASSERT_OK(Put("expiring200", "old"));
  for (int i = 0; i < 140; ++i) ASSERT_OK(Put(absl::StrCat("stays", i), value_));
  for (int i = 0; i < 4; ++i) PutExpiring();
  Collect();
  Sync();
  engine_.reset();
  ASSERT_OK(fs_.Remove(JoinPath(kDirectory, kIndexFileName)));
  Open();
  EXPECT_EQ(Value("expiring200"), "absent");
}

}  // namespace
}  // namespace slipstream::storage
