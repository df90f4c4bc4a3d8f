// Records that go from one log to another as they are.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/format/record.h"
#include "storage/io/memory_file_system.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;

class StoredTest : public testing::EngineFixture {
 protected:
  void SetUp() override {
    options_ = {};
    options_.segment_bytes = 8 << 20;
    options_.value_cache_bytes = 1 << 20;
    Open();
    ASSERT_OK_AND_ASSIGN(writer_,
                         Engine::Open(&writer_fs_, "/writer", options_, &writer_rng_, nullptr));
    writer_->ReturnStored(true);
  }

  // Returns the records that the writer has made of `mutations`.
  std::vector<RecordView> Write(const std::vector<Mutation>& mutations, Atomicity atomicity) {
    stored_ = writer_->Write(mutations, atomicity, testing::Noon()).value().stored;
    std::vector<RecordView> records;
    for (absl::string_view rest = stored_; !rest.empty();)
      rest.remove_prefix(records.emplace_back(DecodeRecord(rest).value()).bytes());
    return records;
  }

  // Returns `count` puts, of which the first has changed between its digest and its checksum.
  std::vector<RecordView> WriteWithDamage(int count) {
    for (int index = 0; index < count; ++index) keys_.push_back(absl::StrCat("key", index));
    std::vector<Mutation> mutations;
    for (const std::string& key : keys_) mutations.push_back({.key = key, .value = "right"});
    std::vector<RecordView> records = Write(mutations, Atomicity::kEach);
    records[0].value = "wrong";
    records[0].header.crc32c = RecordCrc(records[0].header, records[0].key, records[0].value);
    return records;
  }

  MemoryFileSystem writer_fs_;
  base::Random writer_rng_{2};
  std::unique_ptr<Engine> writer_;
  std::string stored_;
  std::vector<std::string> keys_;
};

TEST_F(StoredTest, AnotherEngineGetsTheSameEntriesAndKeepsThemOverARestart) {
  const std::string text(300, 'a');
  for (const Atomicity atomicity : {Atomicity::kEach, Atomicity::kAll}) {
    const std::vector<RecordView> records =
        Write({{.key = "plain", .value = "1", .expires_at_ms = uint64_t{1} << 45},
               {.key = "compressed", .value = text},
               {.kind = Mutation::Kind::kDelete, .key = "deleted", .value = {}}},
              atomicity);
    ASSERT_OK_AND_ASSIGN(WriteResult result, engine_->ApplyStored(records, atomicity));
    EXPECT_EQ(result.applied_count, 3);
    EXPECT_EQ(Value("compressed"), text);
    ASSERT_OK_AND_ASSIGN(result, engine_->ApplyStored(records, atomicity));
    EXPECT_EQ(result.applied_count, 0);
    Sync();
    Open();
    EXPECT_EQ(testing::AllEntries(*engine_), testing::AllEntries(*writer_));
    EXPECT_OK(testing::CheckEntriesAgainstLog(*engine_, &fs_));
    EXPECT_GE(engine_->last_hlc(), records.back().header.hlc);
  }
}

TEST_F(StoredTest, AValueThatWouldBeCachedIsHeldAgainstItsDigest) {
  EXPECT_THAT(engine_->ApplyStored(WriteWithDamage(2), Atomicity::kEach),
              StatusIs(absl::StatusCode::kDataLoss));
  EXPECT_EQ(Value("key0"), "absent");
}

TEST_F(StoredTest, AWrongValueInABulkIsFoundByScrubbing) {
  ASSERT_OK(engine_->ApplyStored(WriteWithDamage(64), Atomicity::kEach));
  Sync();
  for (int step = 0; step < 1000; ++step) ASSERT_OK(engine_->Scrub());
  ASSERT_OK_AND_ASSIGN(const Engine::QuarantinedKeys keys, engine_->ListQuarantined(10));
  ASSERT_EQ(keys.size(), 1);
  EXPECT_EQ(keys[0].key_id, base::KeyIdOf("key0"));
  ASSERT_OK(engine_->Recheck({}, testing::Noon()));
  EXPECT_THAT(engine_->Get("key0", testing::Noon()), StatusIs(absl::StatusCode::kDataLoss));
  EXPECT_EQ(Value("key1"), "right");
}

TEST_F(StoredTest, ABatchCompressesAgainSoonAfterValuesThatGainNothing) {
  const std::string noise = base::Random(1).Bytes(100);
  const std::string text(100, 'a');
  std::vector<Mutation> mutations(10, {.key = "key", .value = noise});
  mutations.resize(50, {.key = "key", .value = text});
  const std::vector<RecordView> records = Write(mutations, Atomicity::kEach);
  for (size_t index = 31; index < records.size(); ++index)
    EXPECT_EQ(records[index].header.codec, Codec::kLz4) << index;
}

}  // namespace
}  // namespace slipstream::storage
