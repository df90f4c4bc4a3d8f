// Snapshots of an engine whose files were damaged while it ran, and what such a snapshot lacks.

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/format/manifest.h"
#include "storage/frame_size.h"
#include "storage/snapshot/snapshot.h"
#include "storage/snapshot/snapshot_reader.h"
#include "storage/testing/chain_hasher.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using testing::SegmentPath;

constexpr uint64_t kFillCount = 120;

class SnapshotDamageTest : public testing::EngineFixture {
 protected:
  void SetUp() override {
    options_.compression = Compression::kNone;
    options_.value_cache_bytes = 0;
    Open();
    ASSERT_OK(engine_->Write({{.key = "hit", .value = "Rotten"}, {.key = "beside", .value = "v"}},
                             Atomicity::kAll, testing::Noon()));
    Sync();
  }

  // Writes enough to seal the first segment.
  void Fill() {
    for (uint64_t i = 0; i < kFillCount; ++i) {
      ASSERT_OK(Put(absl::StrCat("key", i), std::string(300, 'v')));
    }
    Sync();
  }

  void Rot() { fs_.FlipBit(SegmentPath(1), fs_.Contents(SegmentPath(1)).find("Rotten"), 0); }

  absl::StatusOr<SavedSnapshot> Save() {
    SLIP_ASSIGN_OR_RETURN(const SnapshotSource source, engine_->PinSnapshot());
    return SaveSnapshot(&fs_, source, "/backup", {.new_damage = NewDamage::kAccept}, hasher_);
  }

  void ExpectSnapshotOfAll(uint64_t key_count) {
    ASSERT_OK_AND_ASSIGN(const SavedSnapshot saved, Save());
    EXPECT_EQ(saved.file.header.key_count, key_count);
    EXPECT_EQ(saved.file.header.root, testing::RootOfEntries(testing::AllEntries(*engine_)));
    EXPECT_OK(VerifySnapshot(&fs_, saved.path, {}, hasher_));
  }

  testing::ChainHasher hasher_;
};

TEST_F(SnapshotDamageTest, AHealedEngineGivesAllKeysOfTheDamagedBatch) {
  Fill();
  ASSERT_OK_AND_ASSIGN(const Record copy, engine_->GetRecord(base::KeyIdOf("hit"), nullptr));
  Rot();
  ASSERT_TRUE(absl::IsDataLoss(engine_->Get("hit", testing::Noon()).status()));
  ASSERT_OK(engine_->Apply({copy}, Atomicity::kEach, testing::Noon()));
  Settle();
  ExpectSnapshotOfAll(kFillCount + 2);
}

TEST_F(SnapshotDamageTest, ADamagedFrameHeaderCostsNoKeyOnceScrubbingHasFoundIt) {
  Fill();
  fs_.FlipBit(SegmentPath(1), kPageBytes + 10, 0);
  while (engine_->stats().scrub_pass_count == 0) ASSERT_OK(engine_->Scrub());
  Settle();
  ExpectSnapshotOfAll(kFillCount + 2);
}

TEST_F(SnapshotDamageTest, ASaveTellsOfDamageThatItFindsAndTheNextLacksOneKey) {
  Rot();
  ASSERT_OK_AND_ASSIGN(const SavedSnapshot saved, Save());
  EXPECT_GT(saved.file.header.lost_record_count, 0u);
  EXPECT_EQ(engine_->TakeFoundDamage().size(), 1u);
  Settle();
  ExpectSnapshotOfAll(1);
}

TEST_F(SnapshotDamageTest, RecordsThatWereUnreadableOnlyDuringTheSaveCount) {
  Fill();
  Rot();
  ASSERT_OK_AND_ASSIGN(const SavedSnapshot saved, Save());
  ASSERT_LT(saved.file.header.key_count, kFillCount + 2);
  // The snapshot shares the sealed segment with the node.
  fs_.FlipBit(SegmentPath(1), fs_.Contents(SegmentPath(1)).find("Sotten"), 0);
  ASSERT_OK_AND_ASSIGN(const SnapshotFile file, VerifySnapshot(&fs_, saved.path, {}, hasher_));
  EXPECT_EQ(file.header.key_count, kFillCount + 2);
  EXPECT_EQ(file.header.lost_record_count, 0u);
  EXPECT_EQ(file.header.root, testing::RootOfEntries(testing::AllEntries(*engine_)));
}

TEST_F(SnapshotDamageTest, ADamagedManifestCostsNothing) {
  for (int i = 0; i < 4; ++i) Fill();
  Settle();
  ASSERT_GT(engine_->stats().compacted_segment_count, 0u);
  fs_.FlipBit(JoinPath(testing::kDirectory, kManifestFileName), 100, 0);
  ExpectSnapshotOfAll(kFillCount + 2);
}

TEST_F(SnapshotDamageTest, AComparisonCountsEachKeyOnceHoweverLittleMemoryItHas) {
  ASSERT_OK_AND_ASSIGN(const SavedSnapshot few, Save());
  Fill();
  ASSERT_OK_AND_ASSIGN(const SavedSnapshot many, Save());
  for (const uint64_t bytes : {1, 1 << 28}) {
    ASSERT_OK_AND_ASSIGN(const SnapshotShortfall shortfall,
                         CompareSnapshots(&fs_, {.earlier = many.path, .later = few.path},
                                          {.entry_bytes_max = bytes}));
    EXPECT_EQ(shortfall.lacked_count, kFillCount) << bytes;
  }
}

}  // namespace
}  // namespace slipstream::storage
