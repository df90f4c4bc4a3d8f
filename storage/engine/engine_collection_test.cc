// Collection: keys below the floor are gone for every call, free all that they took, and never come
// back. Crashes are in engine_crash_test.cc, the observer in engine_observer_test.cc, Fill in
// storage/fill_test.cc.

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/testing/sample.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/ceilings.h"
#include "storage/engine.h"
#include "storage/engine/write_stream.h"
#include "storage/entry.h"
#include "storage/floor.h"
#include "storage/format/floor_file.h"
#include "storage/format/index_file.h"
#include "storage/io/file_system.h"
#include "storage/io/memory_file_system.h"
#include "storage/key_list.h"
#include "storage/options.h"
#include "storage/precondition.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;
using testing::AllEntries;
using testing::CheckEntriesAgainstLog;
using testing::CheckList;
using testing::ColdOptions;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using testing::kDirectory;
using testing::Noon;
using testing::Script;
using testing::SegmentPath;
using ::testing::SizeIs;
using testing::SmallOptions;

// Later than the clock of these tests: only the floor hides what expires then.
const uint64_t kSoonMs = static_cast<uint64_t>(absl::ToUnixMillis(Noon())) + 1;

class CollectionTest : public testing::EngineFixture {
 protected:
  CollectionTest() { options_.compression = Compression::kNone; }

  void PutExpiring(absl::string_view key, absl::string_view value = "value") {
    ASSERT_OK(engine_->Write({{.key = key, .value = value, .expires_at_ms = kSoonMs}},
                             Atomicity::kEach, Noon()));
  }
  void CoverAll() {
    ASSERT_OK(engine_->RaiseFloor({.hlc = engine_->last_hlc(), .expiry_horizon_ms = kSoonMs}));
  }
  // Writes on until the segment that is in use is full, with keys that stay or with one key.
  enum class Filling { kLive, kDead };
  void FillSegment(Filling filling) {
    for (uint64_t i = 0; i < options_.segment_bytes / 950; ++i) {
      const std::string key = absl::StrCat("filler", filling == Filling::kLive ? ++filled_ : 0);
      ASSERT_OK(Put(key, std::string(900, 'x')));
    }
    Sync();
  }
  // With so little padding that a segment full of live keys is left alone.
  void OpenTight() {
    options_.segment_bytes = 128 << 10;
    options_.frame_bytes_target = options_.unflushed_bytes_max = 60 << 10;
    Open();
  }
  // A few collectable entries would stay in memory.
  void DeleteEnoughForACheckpoint() {
    for (int i = 0; i < filled_ / 2; ++i) ASSERT_OK(Delete(absl::StrCat("absent", i)));
  }
  // Opens the store from its log alone.
  void Rebuild() {
    Sync();
    engine_.reset();
    ASSERT_OK(fs_.Remove(JoinPath(kDirectory, kIndexFileName)));
    Open();
  }
  // Whether some segment has the bytes of `key`.
  bool LogHas(const std::string& key) {
    Sync();
    for (uint64_t number = 1; number < 1000; ++number) {
      if (HasSegment(number) && fs_.Contents(SegmentPath(number)).find(key) != std::string::npos) {
        return true;
      }
    }
    return false;
  }

  int filled_ = 0;
};

TEST_F(CollectionTest, EveryCallTakesACollectableKeyForOneThatWasNeverWritten) {
  options_.value_cache_bytes = 1 << 20;
  Open();
  ASSERT_OK_AND_ASSIGN(const WriteResult deleted, Delete("deleted"));
  PutExpiring("expired");
  ASSERT_EQ(Value("expired"), "value");
  CoverAll();

  const std::vector<absl::string_view> keys = {"deleted", "expired"};
  const auto expect_nothing = [](const ReadResult& read) {
    EXPECT_FALSE(read.found);
    EXPECT_EQ(read.version, base::Version{});
  };
  for (const absl::string_view key : keys) {
    expect_nothing(engine_->Get(key, Noon()).value());
    expect_nothing(engine_->GetInMemory(key, Noon()).value());
    expect_nothing(engine_->GetMany({key}, Noon(), 100).at(0).value());
    EXPECT_FALSE(engine_->GetEntries({key}).value().at(0).has_value());
    EXPECT_THAT(engine_->GetRecords({base::KeyIdOf(key)}, 100).at(0),
                StatusIs(absl::StatusCode::kNotFound));
    EXPECT_OK(engine_->Transact({{.kind = Precondition::Kind::kAbsent, .key = key}}, {}, Noon()));
  }
  const Precondition of_version{
      .kind = Precondition::Kind::kVersion, .key = "deleted", .version = deleted.versions[0]};
  EXPECT_THAT(engine_->Transact({of_version}, {}, Noon()), StatusIs(absl::StatusCode::kAborted));
  EXPECT_THAT(AllEntries(*engine_), IsEmpty());
  EXPECT_OK(CheckList(*engine_, {}));
}

TEST_F(CollectionTest, KeepsWhatIsLiveWhatIsAboveTheFloorAndWhatExpiresBeyondTheHorizon) {
  Open();
  ASSERT_OK(Put("live", "value"));
  PutExpiring("expires later");
  ASSERT_OK_AND_ASSIGN(const WriteResult at, Delete("at the floor"));
  ASSERT_OK(Delete("above the floor"));
  ASSERT_OK(engine_->RaiseFloor({.hlc = at.versions[0].hlc, .expiry_horizon_ms = kSoonMs - 1}));
  Settle();
  EXPECT_THAT(AllEntries(*engine_), SizeIs(3));
  EXPECT_EQ(engine_->stats().tombstone_count, 1);
  EXPECT_EQ(Value("expires later"), "value");
}

TEST_F(CollectionTest, TheFloorOnlyRisesAndOutlastsACrashAndTheClockStaysAboveIt) {
  Open();
  const Floor floor{.hlc = base::HlcFromTime(Noon() + absl::Hours(1)), .expiry_horizon_ms = 7};
  ASSERT_OK(engine_->RaiseFloor({.hlc = floor.hlc, .expiry_horizon_ms = 5}));
  ASSERT_OK(engine_->RaiseFloor({.hlc = 1, .expiry_horizon_ms = 7}));
  EXPECT_THAT(engine_->RaiseFloor({.hlc = kClockCeiling + 1}),
              StatusIs(absl::StatusCode::kInvalidArgument));
  engine_.reset();
  fs_.CrashKeeping([](size_t) { return false; });
  Open();
  EXPECT_EQ(engine_->floor(), floor);
  EXPECT_GT(Put("key", "value")->versions[0].hlc, floor.hlc);
}

TEST_F(CollectionTest, ACrashTakesBackNoDeleteBelowTheFloor) {
  Open();
  ASSERT_OK(Put("key", "old"));
  Sync();
  ASSERT_OK(Delete("key"));
  CoverAll();
  engine_.reset();
  fs_.CrashKeeping([](size_t) { return false; });
  Open();
  EXPECT_EQ(Value("key"), "absent");
}

TEST_F(CollectionTest, AFloorThatCannotBeWrittenIsNotUsed) {
  Open();
  PutExpiring("key");
  Sync();
  fs_.InjectFault({.operation = MemoryFileSystem::Operation::kRename});
  EXPECT_FALSE(
      engine_->RaiseFloor({.hlc = engine_->last_hlc(), .expiry_horizon_ms = kSoonMs}).ok());
  EXPECT_EQ(Value("key"), "value");
}

TEST_F(CollectionTest, ALateCopyDoesNotBringADeletedKeyBack) {
  Open();
  ASSERT_OK(Put("key", "old"));
  ASSERT_OK_AND_ASSIGN(Record record, engine_->GetRecord(base::KeyIdOf("key"), nullptr));
  ASSERT_OK(Delete("key"));
  CoverAll();
  Settle();
  ASSERT_EQ(engine_->stats().tombstone_count, 0);
  record.version.hlc = engine_->floor().hlc;
  EXPECT_EQ(engine_->Apply({record}, Atomicity::kEach, Noon())->applied_count, 0);
  ++record.version.hlc;
  EXPECT_EQ(engine_->Apply({record}, Atomicity::kEach, Noon())->applied_count, 1);
}

TEST_F(CollectionTest, ADamagedRecordBelowTheFloorIsStillHealed) {
  Open();
  ASSERT_OK(Put("key", "precious"));
  ASSERT_OK_AND_ASSIGN(const Record record, engine_->GetRecord(base::KeyIdOf("key"), nullptr));
  CoverAll();
  FillSegment(Filling::kLive);
  fs_.FlipBit(SegmentPath(1), fs_.Contents(SegmentPath(1)).find("precious"), 0);
  ASSERT_THAT(engine_->Get("key", Noon()), StatusIs(absl::StatusCode::kDataLoss));
  ASSERT_OK(engine_->Apply({record}, Atomicity::kEach, Noon()));
  EXPECT_EQ(Value("key"), "precious");
}

// With all keys in memory, and with none.
class CollectionOfManyTest : public CollectionTest, public ::testing::WithParamInterface<bool> {
 protected:
  CollectionOfManyTest() {
    options_.segment_bytes = 64 << 10;
    if (GetParam()) options_.memory_limit_bytes = 1;
  }
};
INSTANTIATE_TEST_SUITE_P(Cold, CollectionOfManyTest, ::testing::Bool());

TEST_P(CollectionOfManyTest, FreesMemoryRunsKeyIndexAndLog) {
  Open();
  const EngineStats empty = engine_->stats();
  for (int i = 0; i < 3000; ++i) {
    const std::string key = absl::StrCat("session/", i, "/of somebody");
    PutExpiring(key, i % 3 == 0 ? "" : "a value of some length");
    if (i % 2 == 0) ASSERT_OK(Delete(key));
  }
  CoverAll();
  Settle();
  EngineStats stats = engine_->stats();
  EXPECT_EQ(stats.live_key_count + stats.tombstone_count, 0);
  EXPECT_EQ(stats.keydir_bytes, empty.keydir_bytes);
  EXPECT_EQ(stats.run_entry_count, 0);
  EXPECT_EQ(stats.remnant_bytes, 0);
  // The one in use, the next, and the reserve.
  EXPECT_LE(stats.segment_count, 3);
  Rebuild();
  EXPECT_THAT(AllEntries(*engine_), IsEmpty());
}

TEST_P(CollectionOfManyTest, CountsWhatHasExpiredAsTimePassesAndKeysChange) {
  Open();
  const auto count_at = [this](absl::Duration after_noon) {
    Settle();
    while (engine_->CountExpired(Noon() + after_noon).value()) {
    }
    return engine_->expired_count();
  };
  ASSERT_OK(Put("stays", "value"));
  EXPECT_EQ(count_at(absl::Seconds(-1)), 0);
  for (int i = 0; i < 2000; ++i) PutExpiring(absl::StrCat("key", i));
  EXPECT_EQ(count_at(absl::ZeroDuration()), 0);
  EXPECT_EQ(count_at(absl::Seconds(1)), 2000);
  ASSERT_OK(Put("key1", "for good"));
  ASSERT_OK(Delete("key2"));
  EXPECT_EQ(count_at(absl::Seconds(2)), 1998);
  EXPECT_EQ(count_at(absl::ZeroDuration()), 0) << "the clock is set back";
  ASSERT_OK(engine_->Close());
  Open();
  EXPECT_EQ(count_at(absl::Seconds(3)), 1998);
  CoverAll();
  EXPECT_EQ(count_at(absl::Seconds(4)), 0);
}

TEST_P(CollectionOfManyTest, SaysWhetherAHigherFloorMayCollectSomething) {
  Open();
  const auto stays_true = [this] {
    // Long enough for a sweep that waits.
    for (int step = 0; step < 400; ++step) {
      if (!engine_->stats().may_have_mortals) return false;
      EXPECT_OK(engine_->Maintain());
    }
    return true;
  };
  for (int i = 0; i < 2500; ++i) ASSERT_OK(Put(absl::StrCat("key", i), "value"));
  EXPECT_FALSE(stays_true());
  ASSERT_OK(Delete("deleted"));
  PutExpiring("expires");
  EXPECT_TRUE(stays_true());
  ASSERT_OK(engine_->Close());
  Open();
  EXPECT_TRUE(stays_true());
  ASSERT_OK(Put("deleted", "again"));
  EXPECT_TRUE(stays_true());
  ASSERT_OK(Put("expires", "no more"));
  EXPECT_FALSE(stays_true()) << "without a floor";
  ASSERT_OK(Delete("deleted"));
  CoverAll();
  EXPECT_FALSE(stays_true());
}

TEST_P(CollectionOfManyTest, AStoreOfSessionsLevelsOff) {
  options_.checkpoint_bytes = 1 << 20;
  options_.recent_keys_bytes = 64 << 10;
  Open();
  for (int i = 0; i < 200; ++i) ASSERT_OK(Put(absl::StrCat("stays", i), std::string(200, 'x')));
  // The most that the files and the memory take in a stretch of rounds.
  const auto peak_of = [this](int first_round) {
    uint64_t peak = 0;
    for (int round = first_round; round < first_round + 30; ++round) {
      CoverAll();
      for (int i = 0; i < 300; ++i) PutExpiring(absl::StrCat(rng_.Next(), rng_.Next(), round));
      Settle();
      peak = std::max(peak, fs_.used_bytes() + engine_->stats().keydir_bytes);
    }
    return peak;
  };
  const uint64_t early = peak_of(0);
  peak_of(30);
  EXPECT_LE(peak_of(60), early + early / 10);
  EXPECT_EQ(Value("stays0"), std::string(200, 'x'));
}

TEST_P(CollectionOfManyTest, WritersReadWhatTheyWroteWhileTheFloorFollowsThem) {
  Open();
  std::atomic<int> writing_count = 2;
  const auto write = [&](int writer) {
    base::Random rng(writer);
    for (int i = 0; i < 1500 && !HasFailure(); ++i) {
      const std::string key = absl::StrCat(writer, "/", rng.Below(50));
      const std::string value = rng.OneIn(2) ? "absent" : absl::StrCat(i, std::string(200, 'x'));
      EXPECT_OK(value == "absent" ? Delete(key) : Put(key, value));
      EXPECT_EQ(Value(key), value);
    }
    --writing_count;
  };
  std::thread first(write, 1);
  std::thread second(write, 2);
  while (writing_count > 0) {
    CoverAll();
    for (int step = 0; step < 20; ++step) EXPECT_OK(engine_->Maintain());
    EXPECT_OK(engine_->CountExpired(Noon()));
  }
  first.join();
  second.join();
  Sync();
  EXPECT_OK(CheckEntriesAgainstLog(*engine_, &fs_));
  EXPECT_OK(CheckList(*engine_, AllEntries(*engine_)));
}

TEST_F(CollectionTest, ARemnantStaysForAsLongAsTheRecordThatItHides) {
  OpenTight();
  ASSERT_OK(Put("deleted", "old"));
  ASSERT_OK(Put("expired", "old"));
  for (int i = 0; i < 2; ++i) FillSegment(Filling::kLive);
  FillSegment(Filling::kDead);
  ASSERT_OK(Delete("deleted"));
  PutExpiring("expired", "its last value");
  DeleteEnoughForACheckpoint();
  for (int i = 0; i < 2; ++i) FillSegment(Filling::kDead);
  CoverAll();
  Settle();
  ASSERT_EQ(engine_->stats().tombstone_count, 0);
  ASSERT_TRUE(HasSegment(1));
  ASSERT_FALSE(LogHas("its last value"));
  Rebuild();
  EXPECT_EQ(Value("deleted"), "absent");
  EXPECT_EQ(Value("expired"), "absent");
}

TEST_F(CollectionTest, ManyRemnantsMakeTheOldestSegmentsGoFirst) {
  OpenTight();
  for (int i = 0; i < 4; ++i) FillSegment(Filling::kLive);
  for (int i = 0; i < 2000; ++i) ASSERT_OK(Delete(absl::StrCat("gone", i, ";")));
  FillSegment(Filling::kLive);
  CoverAll();
  Settle();
  EXPECT_FALSE(HasSegment(1));
  EXPECT_LE(engine_->stats().remnant_bytes, engine_->stats().log_bytes / 10);
  EXPECT_FALSE(LogHas("gone0;"));
  EXPECT_THAT(AllEntries(*engine_), SizeIs(filled_));
}

TEST_F(CollectionTest, AStreamedDeleteHidesAPutThatStandsBehindIt) {
  OpenTight();
  WriteStream stream(engine_.get());
  ASSERT_OK(engine_->Stream({{.kind = Mutation::Kind::kDelete, .key = "key"}}, stream));
  for (int i = 0; i < 2; ++i) FillSegment(Filling::kDead);
  FillSegment(Filling::kLive);
  ASSERT_OK(Put("key", "written before the commit"));
  FillSegment(Filling::kLive);
  ASSERT_OK(engine_->CommitStream({}, stream, Noon()));
  DeleteEnoughForACheckpoint();
  CoverAll();
  engine_->PauseCompaction(true);
  Settle();
  ASSERT_EQ(engine_->stats().tombstone_count, 0);
  engine_->PauseCompaction(false);
  Settle();
  ASSERT_FALSE(HasSegment(1));
  ASSERT_TRUE(LogHas("written before the commit"));
  Rebuild();
  EXPECT_EQ(Value("key"), "absent");
}

TEST_F(CollectionTest, ASegmentWithARemnantIsNotDroppedUnread) {
  OpenTight();
  ASSERT_OK(Put("key", "old"));
  FillSegment(Filling::kLive);
  FillSegment(Filling::kDead);
  ASSERT_OK(Delete("key"));
  ASSERT_OK(Delete("the next record"));
  DeleteEnoughForACheckpoint();
  for (int i = 0; i < 2; ++i) FillSegment(Filling::kDead);
  CoverAll();
  engine_->PauseCompaction(true);
  Settle();
  uint64_t number = 1;
  while (fs_.Contents(SegmentPath(number)).find("the next record") == std::string::npos) ++number;
  // A device that gives other bytes for a while.
  const size_t offset = fs_.Contents(SegmentPath(number)).find("the next record");
  fs_.FlipBit(SegmentPath(number), offset, 0);
  engine_->PauseCompaction(false);
  Settle();
  ASSERT_TRUE(HasSegment(1));
  EXPECT_TRUE(HasSegment(number));
  EXPECT_EQ(engine_->stats().failed_segment_count, 1);
}

TEST_F(CollectionTest, FreesAFullDisk) {
  OpenTight();
  // Puts leave six of these to collection: two for the peers, and four of headroom.
  fs_.set_capacity_bytes(23 * options_.segment_bytes);
  for (int round = 0; round < 5; ++round) {
    int count = 0;
    while (Put(absl::StrCat(round, "/", count), std::string(500, 'x')).ok()) {
      engine_->Maintain().IgnoreError();  // It says that the disk is full.
      ++count;
    }
    ASSERT_GT(count * 500, 10 * options_.segment_bytes) << "round " << round;
    for (int i = 0; i < count; ++i) {
      ASSERT_OK(Delete(absl::StrCat(round, "/", i)).status()) << "round " << round << ", key " << i;
    }
    for (int step = 0; step < 500; ++step) engine_->Maintain().IgnoreError();
    CoverAll();
    Settle();
    ASSERT_THAT(AllEntries(*engine_), IsEmpty());
  }
}

TEST_F(CollectionTest, TheRecordOfAKeyThatIsPutAgainCountsAsDeadOnce) {
  options_.checkpoint_bytes = 1 << 20;
  OpenTight();
  for (int i = 0; i < 100; ++i) ASSERT_OK(Delete(absl::StrCat("key", i)));
  FillSegment(Filling::kLive);
  ASSERT_OK(engine_->Close());
  const auto dead_bytes_at_rest = [this] {
    engine_->PauseCompaction(true);
    Settle();
    return engine_->stats().dead_bytes;
  };
  Open();
  dead_bytes_at_rest();
  ASSERT_OK(Put("key1", "again"));
  CoverAll();
  const uint64_t dead_bytes = dead_bytes_at_rest();
  ASSERT_LE(engine_->stats().run_entry_count, filled_ + 1) << "no merge has collected";
  Rebuild();
  EXPECT_EQ(dead_bytes_at_rest(), dead_bytes);
}

TEST_F(CollectionTest, AListNeedNotLookAtACollectedKey) {
  Open();
  PutExpiring("a");
  for (int i = 0; i < 3; ++i) FillSegment(Filling::kDead);
  CoverAll();
  engine_->PauseCompaction(true);
  Settle();
  engine_->PauseCompaction(false);
  for (uint64_t i = 0; i <= Engine::kRestCalls; ++i) Settle();
  const auto list = engine_->ListKeys(RangeOfPrefix(""), KeyOrder::kRising);
  EXPECT_THAT(list->Next(1, 100, Noon())->views(), ::testing::ElementsAre("filler0"));
}

TEST_F(CollectionTest, AKeyThatIsPutAgainIsListed) {
  Open();
  PutExpiring("key");
  for (int i = 0; i < 3; ++i) FillSegment(Filling::kDead);
  CoverAll();
  Settle();
  ASSERT_OK(
      engine_->Write({{.key = "key", .expires_at_ms = kSoonMs + 1}}, Atomicity::kEach, Noon()));
  ASSERT_THAT(AllEntries(*engine_), SizeIs(2));
  EXPECT_OK(CheckList(*engine_, AllEntries(*engine_)));
}

TEST_F(CollectionTest, ADamagedFloorIsRefusedOrCostsNoKey) {
  Open();
  ASSERT_OK(Put("live", "value"));
  ASSERT_OK(Put("deleted", "old"));
  ASSERT_OK(Delete("deleted"));
  for (int i = 0; i < 3; ++i) FillSegment(Filling::kDead);
  CoverAll();
  Settle();
  ASSERT_OK(engine_->Close());
  fs_.FlipBit(JoinPath(kDirectory, kFloorFileName), 20, 0);
  EXPECT_THAT(TryOpen(), StatusIs(absl::StatusCode::kDataLoss, HasSubstr("floor")));
  options_.on_damage = OnDamage::kServeRest;
  Open();
  EXPECT_TRUE(engine_->recovery_report().floor_damaged);
  EXPECT_EQ(engine_->floor(), Floor{});
  EXPECT_EQ(Value("live"), "value");
  EXPECT_EQ(Value("deleted"), "absent");
  EXPECT_OK(CheckEntriesAgainstLog(*engine_, &fs_));
}

// Against the account of what was written, and against a reading of the whole log.
TEST(CollectionPropertyTest, NoCourseBringsAKeyBackOrLosesOne) {
  const uint64_t seed_count = base::testing::IsSample() ? 12 : 120;
  for (uint64_t seed = 1; seed <= seed_count; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    base::Random rng(seed);
    Options options = rng.Below(2) == 0 ? SmallOptions() : ColdOptions();
    options.compaction_step_bytes = 300 << rng.Below(6);
    options.value_cache_bytes = rng.Below(2) << 20;
    MemoryFileSystem fs;
    Script script(&fs, options, seed);
    script.set_maintenance_per_step(static_cast<int>(rng.Below(10)));
    script.set_collecting();
    script.set_expiring();
    if (rng.Below(2) == 0) script.set_streams();
    if (rng.Below(4) == 0) script.set_large_transactions();
    if (seed % 2 == 0) script.set_filling();
    if (seed % 3 == 0) script.set_lapsing();
    for (int life = 0; life < 12; ++life) {
      if (life != 0 && rng.Below(4) == 0) {
        script.DropEngine();
        const absl::Status removed = fs.Remove(JoinPath(kDirectory, kIndexFileName));
        ASSERT_TRUE(removed.ok() || absl::IsNotFound(removed));
      }
      ASSERT_OK(script.Run(25, Script::OnError::kStop));
      ASSERT_OK(script.engine()->Flush(Engine::FlushMode::kSync));
      ASSERT_OK(script.account().CheckReads(*script.engine()));
      ASSERT_OK(CheckEntriesAgainstLog(*script.engine(), &fs));
    }
    int step_count = 0;
    while (script.engine()->Maintain().value()) ASSERT_LT(++step_count, 10'000) << "never at rest";
    const Engine& engine = *script.engine();
    while (engine.stats().scrub_pass_count == 0) ASSERT_OK(script.engine()->Scrub());
    EXPECT_EQ(engine.stats().scrub_damaged_count, 0);
    const std::vector<Entry> entries = AllEntries(*script.engine());
    EXPECT_EQ(engine.stats().may_have_mortals,
              std::any_of(entries.begin(), entries.end(), IsMortal));
  }
}

}  // namespace
}  // namespace slipstream::storage
