// Fill: which records it takes, and the orders in the log that random courses seldom come to. Those
// courses are in engine_collection_test.cc, engine_crash_test.cc and snapshot_test.cc.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/engine/snapshot_source.h"
#include "storage/engine/write_stream.h"
#include "storage/entry.h"
#include "storage/format/index_file.h"
#include "storage/io/file_system.h"
#include "storage/options.h"
#include "storage/snapshot/snapshot.h"
#include "storage/testing/chain_hasher.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;
using testing::kDirectory;
using testing::Noon;
using testing::SegmentPath;

constexpr base::Hlc kFloor = 100;

// All are of one key, and the value of a put tells its HLC.
Record PutAt(base::Hlc hlc) {
  return {.key = "key",
          .value = absl::StrCat("put at ", hlc),
          .version = {.hlc = hlc, .actor = base::ActorId{7}},
          .sequence = hlc};
}

Record DeleteAt(base::Hlc hlc) {
  Record record = PutAt(hlc);
  record.value.clear();
  record.tombstone = true;
  return record;
}

Record ExpiredAt(base::Hlc hlc) {
  Record record = PutAt(hlc);
  record.expires_at_ms = 1;
  return record;
}

class FillTest : public testing::EngineFixture {
 protected:
  // With so little padding that a segment full of live keys is left alone.
  void SetUp() override {
    options_.compression = Compression::kNone;
    options_.segment_bytes = 128 << 10;
    options_.frame_bytes_target = options_.unflushed_bytes_max = 60 << 10;
    Open();
  }
  void RaiseFloor(base::Hlc hlc = kFloor) {
    ASSERT_OK(engine_->RaiseFloor({.hlc = hlc, .expiry_horizon_ms = 1}));
  }
  // Both return how many records were stored.
  size_t Fill(const std::vector<Record>& records) {
    return engine_->Fill(records, Noon()).value().applied_count;
  }
  size_t Apply(const std::vector<Record>& records) {
    return engine_->Apply(records, Atomicity::kEach, Noon()).value().applied_count;
  }
  // Writes a segment's worth of keys for each letter. The same letter again makes them dead.
  void Pad(absl::string_view letters) {
    for (size_t letter = 0; letter < letters.size(); ++letter) {
      for (uint64_t i = 0; i < options_.segment_bytes / 950; ++i) {
        ASSERT_OK(Put(absl::StrCat(letters.substr(letter, 1), i), std::string(900, 'x')));
      }
    }
    Sync();
  }
  // Returns the number of the segment that took the last write.
  uint64_t MarkSegment() {
    const std::string mark = absl::StrCat("mark at ", engine_->appended_lsn(), ";");
    EXPECT_OK(Put("mark", mark));
    Sync();
    uint64_t number = 1;
    while (!HasSegment(number) || fs_.Contents(SegmentPath(number)).find(mark) == mark.npos) {
      ++number;
    }
    return number;
  }
  void Rest() {
    for (size_t i = 0; i <= Engine::kRestCalls; ++i) Settle();
  }
  // Opens the store from its log alone.
  void Rebuild() {
    Sync();
    engine_.reset();
    const absl::Status removed = fs_.Remove(JoinPath(kDirectory, kIndexFileName));
    ASSERT_TRUE(removed.ok() || absl::IsNotFound(removed));
    Open();
  }
};

TEST_F(FillTest, TakesOverALiveEntryOnlyWhatIsNewer) {
  RaiseFloor();
  EXPECT_EQ(Apply({PutAt(50)}), 0);
  EXPECT_EQ(Fill({PutAt(50)}), 1);
  EXPECT_EQ(Fill({PutAt(49), PutAt(50), DeleteAt(49)}), 0);
  EXPECT_EQ(Fill({PutAt(52), PutAt(51)}), 1);
  EXPECT_EQ(Value("key"), "put at 52");
  EXPECT_EQ(Fill({DeleteAt(kFloor + 1), PutAt(kFloor)}), 1);
  EXPECT_EQ(Value("key"), "absent");
}

TEST_F(FillTest, ACollectableEntryYieldsToASmallerVersion) {
  for (const Record& collectable : {DeleteAt(90), ExpiredAt(kFloor + 90)}) {
    ASSERT_EQ(Apply({collectable}), 1);
    EXPECT_EQ(Fill({PutAt(50)}), 0);
    RaiseFloor(collectable.version.hlc);
    EXPECT_EQ(Fill({PutAt(50)}), 1);
    EXPECT_EQ(Value("key"), "put at 50");
    Rebuild();
    EXPECT_EQ(Value("key"), "put at 50");
  }
}

TEST_F(FillTest, OfCollectableRecordsTakesOnlyATombstoneThatDiscards) {
  RaiseFloor();
  EXPECT_EQ(Fill({DeleteAt(50), ExpiredAt(50)}), 0);
  ASSERT_EQ(Fill({PutAt(50)}), 1);
  EXPECT_EQ(Fill({ExpiredAt(60)}), 0);
  EXPECT_EQ(Apply({DeleteAt(50), DeleteAt(60)}), 0);
  EXPECT_EQ(Fill({DeleteAt(50), DeleteAt(60)}), 1);
  EXPECT_EQ(Value("key"), "absent");
  ASSERT_EQ(Fill({PutAt(kFloor + 1)}), 1);
  EXPECT_EQ(Fill({DeleteAt(kFloor + 1)}), 0) << "above the floor";
}

TEST_F(FillTest, ADiscardedKeyLeavesMemoryUnderTheSameFloor) {
  RaiseFloor();
  ASSERT_EQ(Fill({PutAt(50)}), 1);
  Settle();
  ASSERT_EQ(Fill({DeleteAt(50)}), 1);
  Settle();
  EXPECT_EQ(engine_->stats().tombstone_count, 0);
  EXPECT_FALSE(engine_->stats().may_have_mortals);
}

TEST_F(FillTest, AFilledRecordOutlastsTheTombstoneOfAGreaterPut) {
  ASSERT_EQ(Apply({PutAt(90)}), 1);
  RaiseFloor();
  Pad("abx");
  ASSERT_EQ(Fill({DeleteAt(90), PutAt(50)}), 2);
  const uint64_t of_tombstone = MarkSegment();
  Pad("xxx");
  Rest();
  ASSERT_TRUE(HasSegment(1));
  ASSERT_FALSE(HasSegment(of_tombstone));
  Rebuild();
  EXPECT_EQ(Value("key"), "put at 50");
}

TEST_F(FillTest, ADiscardStaysThoughTheRemnantOfAGreaterDeleteFollowsIt) {
  Pad("aop");
  ASSERT_EQ(Apply({DeleteAt(70)}), 1);
  const uint64_t of_delete = MarkSegment();
  RaiseFloor();
  Pad("qb");
  ASSERT_EQ(Fill({PutAt(90)}), 1);
  const uint64_t of_put = MarkSegment();
  Pad("cx");
  ASSERT_EQ(Fill({DeleteAt(90), PutAt(50)}), 2);
  const uint64_t of_first_discard = MarkSegment();
  Pad("xxxxx");
  Rest();
  ASSERT_FALSE(HasSegment(of_first_discard));
  // From here on, only this discard hides the put at 90.
  Pad("r");
  ASSERT_EQ(Fill({DeleteAt(50)}), 1);
  const uint64_t of_discard = MarkSegment();
  ASSERT_TRUE(HasSegment(of_delete));
  Pad("spqxxxx");
  Rest();
  ASSERT_FALSE(HasSegment(of_delete));
  ASSERT_TRUE(HasSegment(of_discard));
  Rebuild();  // The entry is the remnant at 70 now.
  Pad("rsxxxx");
  Rest();
  ASSERT_FALSE(HasSegment(of_discard));
  ASSERT_TRUE(HasSegment(of_put));
  Rebuild();
  EXPECT_EQ(Value("key"), "absent");
}

TEST_F(FillTest, TheCopyOfACommitDoesNotHideAFilledRecord) {
  WriteStream stream(engine_.get());
  ASSERT_OK(engine_->Stream({{.kind = Mutation::Kind::kDelete, .key = "key"}}, stream));
  Pad("abx");
  ASSERT_OK(engine_->CommitStream({}, stream, Noon()));
  const uint64_t of_commit = MarkSegment();
  Pad("xxxc");
  RaiseFloor(engine_->last_hlc());
  ASSERT_EQ(Fill({PutAt(50)}), 1);
  Pad("d");
  Rest();
  ASSERT_TRUE(HasSegment(1));
  ASSERT_FALSE(HasSegment(of_commit));
  Rebuild();
  EXPECT_EQ(Value("key"), "put at 50");
  EXPECT_OK(testing::CheckEntriesAgainstLog(*engine_, &fs_));
  testing::ChainHasher hasher;
  ASSERT_OK_AND_ASSIGN(const SnapshotSource source, engine_->PinSnapshot());
  ASSERT_OK_AND_ASSIGN(const SavedSnapshot saved,
                       SaveSnapshot(&fs_, source, "/backup", {.now = Noon()}, hasher));
  EXPECT_EQ(saved.file.header.root, testing::RootOfEntries(testing::AllEntries(*engine_)));
}

TEST_F(FillTest, AFilledRecordThatWasHealedStillOverrides) {
  RaiseFloor();
  ASSERT_EQ(Fill({PutAt(90), DeleteAt(90), PutAt(50)}), 3);
  Pad("a");
  const size_t offset = fs_.Contents(SegmentPath(1)).find("put at 50");
  fs_.FlipBit(SegmentPath(1), offset, 0);
  ASSERT_THAT(engine_->Get("key", Noon()), StatusIs(absl::StatusCode::kDataLoss));
  EXPECT_EQ(Apply({PutAt(49), PutAt(60), PutAt(55)}), 1);
  Sync();
  options_.on_damage = OnDamage::kServeRest;
  Rebuild();
  EXPECT_EQ(Value("key"), "put at 60");
}

}  // namespace
}  // namespace slipstream::storage
