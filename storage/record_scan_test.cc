#include "storage/record_scan.h"

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/engine/write_stream.h"
#include "storage/frame_size.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

class RecordScanTest : public testing::EngineFixture {
 protected:
  static constexpr size_t kKeyCount = 120;

  static std::vector<Record> ReadToEnd(RecordScan& scan) {
    std::vector<Record> records;
    while (!scan.has_ended()) {
      const std::vector<Record> page = scan.Next({.count_max = 7, .bytes_max = 1000}).value();
      size_t bytes = 0;
      for (const Record& record : page) bytes += record.value.size();
      EXPECT_LE(page.size(), 7u);
      EXPECT_LE(bytes, 1000u);
      records.insert(records.end(), page.begin(), page.end());
    }
    return records;
  }
  std::vector<Record> Scanned() { return ReadToEnd(*engine_->ScanRecords().value()); }

  // Reads each key by itself.
  std::vector<Record> Current() {
    std::vector<Record> records;
    for (size_t i = 0; i < kKeyCount; ++i) {
      const auto record = engine_->GetRecord(base::KeyIdOf(absl::StrCat("key", i)), nullptr);
      if (record.ok()) records.push_back(*record);
    }
    return records;
  }

  // Puts values that last or expire, some of which are compressed, and deletes.
  void WriteAtRandom(size_t count) {
    for (size_t i = 0; i < count; ++i) {
      const std::string key = absl::StrCat("key", rng_.Below(kKeyCount));
      const std::string value(rng_.Below(600), 'v');
      const Mutation put{.key = key, .value = value, .expires_at_ms = rng_.Below(2)};
      ASSERT_OK(rng_.OneIn(4) ? Delete(key)
                              : engine_->Write({put}, Atomicity::kEach, testing::Noon()));
    }
  }

  void ExpectCurrentRecordsAtEveryStage() {
    Open();
    EXPECT_THAT(Scanned(), ::testing::IsEmpty());
    engine_->AllowDroppingExpired(testing::Noon());
    for (int round = 0; round < 12; ++round) {
      WriteAtRandom(100);
      if (round % 3 == 1) {
        ASSERT_OK(engine_->RaiseFloor({.hlc = engine_->last_hlc()}));
      }
      if (round % 2 == 1) Settle();
      EXPECT_THAT(Scanned(), ::testing::UnorderedElementsAreArray(Current())) << round;
    }
  }
};

TEST_F(RecordScanTest, GivesEachCurrentRecordOnce) { ExpectCurrentRecordsAtEveryStage(); }

TEST_F(RecordScanTest, DoesSoWithColdKeysAndAWindowOfOneSegment) {
  options_ = testing::ColdOptions();
  ExpectCurrentRecordsAtEveryStage();
}

TEST_F(RecordScanTest, OutlastsTheCompactionOfItsSegments) {
  Open();
  WriteAtRandom(400);
  const std::vector<Record> before = Current();
  const std::unique_ptr<RecordScan> scan = engine_->ScanRecords().value();
  ASSERT_OK(scan->Next({.count_max = 1, .bytes_max = 1}));
  WriteAtRandom(1000);
  Sync();
  Settle();
  ASSERT_FALSE(HasSegment(2));
  EXPECT_THAT(ReadToEnd(*scan), ::testing::IsSubsetOf(before));
}

TEST_F(RecordScanTest, PassesOverADamagedFrame) {
  Open();
  for (const char* key : {"key0", "key1"}) {
    ASSERT_OK(Put(key, "value"));
    Sync();
  }
  const Record second = Current()[1];
  fs_.FlipBit(testing::SegmentPath(1), kPageBytes + 100, 0);
  EXPECT_THAT(Scanned(), ::testing::ElementsAre(second));
}

TEST_F(RecordScanTest, GivesNoStreamedRecordWithoutItsVersion) {
  Open();
  WriteStream stream(engine_.get());
  ASSERT_OK(engine_->Stream({{.key = "key0", .value = "value"}}, stream));
  ASSERT_OK(engine_->CommitStream({}, stream, testing::Noon()));
  EXPECT_THAT(Scanned(), ::testing::IsSubsetOf(Current()));
}

}  // namespace
}  // namespace slipstream::storage
