// Makes every call to the file system fail, once, in a row or for good, and expects that nothing
// that was acknowledged is lost, that nothing crashes, and that errors say what they are.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/random.h"
#include "base/testing/sample.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/format/frame.h"
#include "storage/format/segment.h"
#include "storage/io/file_system.h"
#include "storage/io/memory_file_system.h"
#include "storage/options.h"
#include "storage/scrub_progress.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;
using testing::ColdOptions;
using ::testing::HasSubstr;
using testing::kDirectory;
using testing::Noon;
using testing::Script;
using testing::SmallOptions;
using Error = MemoryFileSystem::Fault::Error;
using Operation = MemoryFileSystem::Operation;

class EngineFaultTest : public ::testing::Test {
 protected:
  void Open() {
    engine_.reset();
    ASSERT_OK_AND_ASSIGN(engine_, Engine::Open(&fs_, kDirectory, SmallOptions(), &rng_, nullptr));
  }

  absl::Status Put(absl::string_view key, absl::string_view value) {
    const Mutation put{.key = key, .value = value};
    return engine_->Write({put}, Atomicity::kEach, Noon()).status();
  }

  absl::Status Sync() { return engine_->Flush(Engine::FlushMode::kSync).status(); }

  // Puts and syncs until there is no room for another segment.
  absl::Status Fill() {
    const std::string value(1000, 'v');
    absl::Status status;
    for (int i = 0; status.ok(); ++i) {
      status = Put(absl::StrCat("key", i), value);
      if (status.ok()) status = Sync();
    }
    return status;
  }

  MemoryFileSystem fs_;
  base::Random rng_{1};
  std::unique_ptr<Engine> engine_;
};

enum class Writes { kAtOnce, kStreamedToo };

// Fails the `call`-th call of a script; returns false if the script makes no such call.
bool FailOneCall(const Options& options, Writes writes, uint64_t seed,
                 const MemoryFileSystem::Fault& fault) {
  constexpr int kStepCount = 50;
  MemoryFileSystem fs;
  fs.InjectFault(fault);
  Script script(&fs, options, seed);
  if (writes == Writes::kStreamedToo) script.set_streams();
  const absl::Status status = script.Run(kStepCount, Script::OnError::kGoOn);
  EXPECT_FALSE(absl::IsInternal(status)) << status;
  const bool reached = fs.call_count() >= fault.call;
  script.DropEngine();
  fs.ClearFaults();
  base::Random power(seed + fault.call);
  fs.Crash(&power);
  base::Random rng(3);
  const auto engine = Engine::Open(&fs, kDirectory, options, &rng, nullptr);
  EXPECT_OK(engine);
  if (engine.ok()) EXPECT_OK(script.account().CheckReopened(**engine));
  return reached;
}

void FailEveryCall(const Options& options, Writes writes = Writes::kAtOnce) {
  const uint64_t stride = base::testing::IsSample() ? 11 : 1;
  for (const Error error : {Error::kDevice, Error::kDiskFull}) {
    for (const bool lasting : {false, true}) {
      for (uint64_t call = 1;; call += stride) {
        SCOPED_TRACE(
            absl::StrCat("call ", call, " lasting ", lasting, " error ", static_cast<int>(error)));
        const MemoryFileSystem::Fault fault{.call = call, .lasting = lasting, .error = error};
        if (!FailOneCall(options, writes, /*seed=*/5, fault)) break;
        ASSERT_FALSE(::testing::Test::HasFailure());
      }
    }
  }
}

TEST_F(EngineFaultTest, EveryCallMayFailWithoutLosingWhatWasAcknowledged) {
  FailEveryCall(SmallOptions());
}

TEST_F(EngineFaultTest, SoMayEveryCallWhileEntriesLeaveMemory) { FailEveryCall(ColdOptions()); }

TEST_F(EngineFaultTest, SoMayEveryCallWhileTransactionsAreStreamed) {
  FailEveryCall(SmallOptions(), Writes::kStreamedToo);
  FailEveryCall(ColdOptions(), Writes::kStreamedToo);
}

// A store whose reads fail in a row, from each read of its start and its background work on.
class FailedReadsTest : public ::testing::TestWithParam<std::tuple<Error, bool>> {
 protected:
  FailedReadsTest() {
    Script script(&written_, options_, /*seed=*/7);
    script.set_streams();
    script.set_large_transactions();
    script.set_collecting();
    script.set_maintenance_per_step(1);
    SLIP_CHECK_OK(script.Run(60, Script::OnError::kStop));
    Engine& engine = *script.engine();
    SLIP_CHECK_OK(engine.RaiseFloor({.hlc = engine.last_hlc()}));
    SLIP_CHECK_OK(engine.Flush(Engine::FlushMode::kSync).status());
    expected_ = LiveRecords(engine);
    script.DropEngine();
    options_.on_damage = OnDamage::kKeepRest;
  }

  // All that makes the root, by key.
  static std::map<std::string, std::pair<base::Version, std::string>> LiveRecords(Engine& engine) {
    std::map<std::string, std::pair<base::Version, std::string>> records;
    for (const Entry& entry : testing::AllEntries(engine)) {
      if (entry.tombstone) continue;
      const absl::StatusOr<Record> record = engine.GetRecord(entry.key_id, nullptr);
      EXPECT_OK(record);
      if (record.ok()) records[record->key] = {record->version, record->value};
    }
    return records;
  }

  // Gives each job its turns, also those that wait for a rest. Their errors are the fault's.
  static void Work(Engine& engine) {
    for (size_t idle = 0, step = 0; idle <= Engine::kRestCalls + 8 && step < 2000; ++step) {
      if (!engine.Maintain().value_or(false)) ++idle;
      if (step % 8 == 0) engine.Scrub().IgnoreError();
      const std::unique_ptr<KeyList> list = engine.ListKeys({}, KeyOrder::kRising);
      if (step % 16 == 0 && list != nullptr) list->Next(100, 1 << 20, Noon()).IgnoreError();
    }
  }

  void ExpectAll(Engine& engine) {
    for (absl::optional<base::KeyId> next = base::KeyId{}; next.has_value();)
      next = engine.Recheck(*next, Noon()).value().next;
    Work(engine);
    auto records = LiveRecords(engine);
    records.erase("later");
    EXPECT_EQ(records, expected_);
    EXPECT_OK(testing::CheckList(engine, testing::AllEntries(engine)));
  }

  // Returns false if there is no such read.
  bool FailReads(uint64_t first, uint64_t count) {
    const std::unique_ptr<MemoryFileSystem> fs = written_.Clone();
    const uint64_t before = fs->call_count(Operation::kRead);
    fs->InjectFault({.operation = Operation::kRead,
                     .call = first,
                     .error = std::get<0>(GetParam()),
                     .count = count});
    base::Random rng(first);
    absl::StatusOr<std::unique_ptr<Engine>> engine =
        Engine::Open(fs.get(), kDirectory, options_, &rng, nullptr);
    if (engine.ok()) {
      // The log goes on behind what was not read.
      (*engine)->Write({{.key = "later", .value = "v"}}, Atomicity::kEach, Noon()).IgnoreError();
      (*engine)->Flush(Engine::FlushMode::kSync).IgnoreError();
      Work(**engine);
    }
    const bool is_reached = fs->call_count(Operation::kRead) - before >= first;
    fs->ClearFaults();
    if (engine.ok() && (*engine)->status().ok() && (*engine)->recovery_report().open_loss_id == 0)
      ExpectAll(**engine);
    if (engine.ok()) engine->reset();
    engine = Engine::Open(fs.get(), kDirectory, options_, &rng, nullptr);
    EXPECT_OK(engine);
    if (!engine.ok()) return false;
    const RecoveryReport& report = (*engine)->recovery_report();
    EXPECT_EQ(report.open_loss_id, 0u) << report.damaged.back().cause;
    ExpectAll(**engine);
    return is_reached;
  }

  Options options_ = std::get<1>(GetParam()) ? ColdOptions() : SmallOptions();
  MemoryFileSystem written_;
  std::map<std::string, std::pair<base::Version, std::string>> expected_;
};

TEST_P(FailedReadsTest, CostNoKeyOnceTheDiskIsMended) {
  ASSERT_GT(expected_.size(), 3u);
  const uint64_t stride = base::testing::IsSample() ? 5 : 1;
  for (const uint64_t count : {2, 7, 1'000'000}) {
    for (uint64_t first = 1;; first += stride) {
      SCOPED_TRACE(absl::StrCat(count, " reads from number ", first));
      const bool is_reached = FailReads(first, count);
      ASSERT_FALSE(HasFailure());
      if (!is_reached) break;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(All, FailedReadsTest,
                         ::testing::Combine(::testing::Values(Error::kDevice, Error::kLostSector),
                                            ::testing::Bool()));

TEST_F(EngineFaultTest, FailedSyncStopsTheEngineForGood) {
  Open();
  ASSERT_OK(Put("a", "1"));
  ASSERT_OK(Sync());
  ASSERT_OK(Put("a", "2"));
  fs_.InjectFault({.operation = Operation::kSyncData});
  const absl::Status failed = Sync();
  EXPECT_THAT(failed, StatusIs(absl::StatusCode::kUnavailable, HasSubstr("storage stopped")));
  EXPECT_EQ(base::ReasonOf(failed), base::kReasonEngineFailed);
  // The fault is over, but a second sync would prove nothing.
  EXPECT_THAT(Sync(), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_THAT(Put("a", "3"), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_THAT(engine_->Maintain(), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_THAT(engine_->status(), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_THAT(engine_->Close(), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_EQ(engine_->durable_lsn(), 1u);
  // Reads go on.
  ASSERT_OK_AND_ASSIGN(const ReadResult read, engine_->Get("a", Noon()));
  EXPECT_EQ(read.value, "2");
  EXPECT_EQ(read.lsn, 2u);
  // What the failed sync lost is lost; what was durable is not.
  base::Random power(1);
  fs_.Crash(&power);
  Open();
  ASSERT_OK_AND_ASSIGN(const ReadResult again, engine_->Get("a", Noon()));
  EXPECT_EQ(again.value, "1");
  EXPECT_FALSE(engine_->recovery_report().clean);
}

TEST_F(EngineFaultTest, FailedWriteStopsTheEngineForGood) {
  Open();
  ASSERT_OK(Put("a", "1"));
  ASSERT_OK(Sync());
  ASSERT_OK(Put("a", "2"));
  fs_.InjectFault({.operation = Operation::kWrite});
  EXPECT_THAT(Sync(), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_THAT(Put("a", "3"), StatusIs(absl::StatusCode::kUnavailable));
}

TEST_F(EngineFaultTest, FullDiskRefusesWritesAndGoesOnReadingUntilThereIsSpace) {
  Open();
  fs_.set_capacity_bytes(fs_.used_bytes() + 2 * SmallOptions().segment_bytes + 1000);
  const absl::Status full = Fill();
  EXPECT_THAT(full, StatusIs(absl::StatusCode::kResourceExhausted, HasSubstr("no space")));
  EXPECT_EQ(base::ReasonOf(full), base::kReasonDiskFull);
  EXPECT_OK(engine_->status());
  const Lsn last_lsn = engine_->appended_lsn();
  EXPECT_EQ(engine_->durable_lsn(), last_lsn);
  EXPECT_THAT(engine_->Maintain(), StatusIs(absl::StatusCode::kResourceExhausted));
  ASSERT_OK_AND_ASSIGN(const ReadResult read, engine_->Get("key0", Noon()));
  EXPECT_TRUE(read.found);
  fs_.set_capacity_bytes(UINT64_MAX);
  ASSERT_OK(engine_->Maintain());
  EXPECT_OK(Put("after", "space is back"));
  EXPECT_EQ(engine_->appended_lsn(), last_lsn + 1);
}

TEST_F(EngineFaultTest, IdleLogBearsWitnessThoughTheDiskIsFull) {
  Open();
  ASSERT_OK(Put("key", "value"));
  ASSERT_OK(Sync());
  fs_.set_capacity_bytes(fs_.used_bytes());
  for (int i = 0; i < 3; ++i) {
    EXPECT_THAT(engine_->Maintain(), StatusIs(absl::StatusCode::kResourceExhausted));
  }
  engine_.reset();
  fs_.FlipBit(JoinPath(kDirectory, SegmentFileName(1)), kPageBytes, 0);
  EXPECT_THAT(Engine::Open(&fs_, kDirectory, SmallOptions(), &rng_, nullptr),
              StatusIs(absl::StatusCode::kDataLoss));
}

TEST_F(EngineFaultTest, WritesGoOnAfterAFullDiskWithoutMaintenance) {
  Open();
  fs_.set_capacity_bytes(fs_.used_bytes() + SmallOptions().segment_bytes + 1000);
  ASSERT_THAT(Fill(), StatusIs(absl::StatusCode::kResourceExhausted));
  fs_.set_capacity_bytes(UINT64_MAX);
  absl::Status status;
  int refused_count = 0;
  while (!(status = Put("key", std::string(1000, 'v'))).ok()) {
    ASSERT_THAT(status, StatusIs(absl::StatusCode::kResourceExhausted));
    ASSERT_LT(++refused_count, 64);
  }
}

TEST_F(EngineFaultTest, RefusedWritesLeaveNoGapInTheDots) {
  Open();
  fs_.set_capacity_bytes(fs_.used_bytes() + SmallOptions().segment_bytes + 1000);
  const std::string value(1000, 'v');
  uint64_t last_sequence = 0;
  const Mutation put{.key = "key", .value = value};
  for (int i = 0; i < 100; ++i) {
    if (i == 50) fs_.set_capacity_bytes(UINT64_MAX);
    const absl::StatusOr<WriteResult> result = engine_->Write({put}, Atomicity::kEach, Noon());
    if (!result.ok()) continue;
    ASSERT_EQ(result->sequences[0], ++last_sequence);
    ASSERT_OK(Sync());
  }
  EXPECT_GT(last_sequence, 10u);
  EXPECT_LT(last_sequence, 100u);
}

TEST_F(EngineFaultTest, ReadErrorIsNotTakenForDamage) {
  Open();
  ASSERT_OK(Put("a", "1"));
  ASSERT_OK(Sync());
  fs_.InjectFault({.operation = Operation::kRead});
  EXPECT_THAT(engine_->Get("a", Noon()), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_EQ(engine_->stats().damaged_key_count, 0u);
  EXPECT_OK(engine_->Get("a", Noon()));
}

TEST_F(EngineFaultTest, MaintenanceReportsAFailedReadUntilThatSucceeds) {
  Open();
  ASSERT_OK(Put("a", "1"));
  ASSERT_OK(Sync());
  while (engine_->Maintain().value()) {
  }
  fs_.InjectFault({.operation = Operation::kRead, .lasting = true});
  ASSERT_OK(engine_->Maintain());
  ASSERT_THAT(engine_->Get("a", Noon()), StatusIs(absl::StatusCode::kUnavailable));
  for (int i = 0; i < 2; ++i)
    EXPECT_THAT(engine_->Maintain(), StatusIs(absl::StatusCode::kUnavailable));
  fs_.ClearFaults();
  EXPECT_OK(engine_->Maintain());
}

TEST_F(EngineFaultTest, OpenReportsAReadErrorAndSucceedsWhenItIsOver) {
  Open();
  ASSERT_OK(Put("a", "1"));
  ASSERT_OK(Sync());
  engine_.reset();
  fs_.InjectFault({.operation = Operation::kRead, .call = 2});
  EXPECT_THAT(Engine::Open(&fs_, kDirectory, SmallOptions(), &rng_, nullptr),
              StatusIs(absl::StatusCode::kUnavailable));
  Open();
  EXPECT_OK(engine_->Get("a", Noon()));
}

// As on btrfs and others, where to write over zeros takes new space.
TEST_F(EngineFaultTest, ADiskWithoutSpaceToOverwriteIsFullAndHasNotFailed) {
  fs_.CopyOnWrite();
  Open();
  fs_.set_capacity_bytes(fs_.used_bytes() + 50'000);
  const absl::Status full = Fill();
  EXPECT_THAT(full, StatusIs(absl::StatusCode::kResourceExhausted));
  EXPECT_EQ(base::ReasonOf(full), base::kReasonDiskFull);
  ASSERT_OK(engine_->status());
  const Lsn durable_lsn = engine_->durable_lsn();
  EXPECT_GT(durable_lsn, 5u);
  EXPECT_EQ(engine_->appended_lsn(), durable_lsn + 1);
  EXPECT_THAT(Put("another", "value"), StatusIs(absl::StatusCode::kResourceExhausted));
  ASSERT_OK_AND_ASSIGN(const ReadResult read, engine_->Get("key0", Noon()));
  EXPECT_TRUE(read.found);
  // What a crash leaves of the write that found no space is a torn tail, or nothing.
  for (uint64_t seed = 0; seed < 20; ++seed) {
    const std::unique_ptr<MemoryFileSystem> crashed = fs_.Clone();
    crashed->set_capacity_bytes(UINT64_MAX);
    base::Random power(seed);
    crashed->Crash(&power);
    ASSERT_OK_AND_ASSIGN(const auto reopened,
                         Engine::Open(crashed.get(), kDirectory, SmallOptions(), &rng_, nullptr));
    EXPECT_TRUE(reopened->recovery_report().damaged.empty());
    EXPECT_GE(reopened->appended_lsn(), durable_lsn);
  }
  // With space it goes on, and brings what had to wait.
  fs_.set_capacity_bytes(UINT64_MAX);
  ASSERT_OK(engine_->Maintain());
  EXPECT_EQ(engine_->durable_lsn(), durable_lsn + 1);
  ASSERT_OK(Put("another", "value"));
  ASSERT_OK(Sync());
  Open();
  EXPECT_EQ(engine_->stats().live_key_count, durable_lsn + 2);
}

class OpenFilesTest : public EngineFaultTest {
 protected:
  static constexpr int kKeyCount = 300;

  // Three fill a page, and nine a segment, however often compaction packs them.
  void PutAll() {
    for (int i = 0; i < kKeyCount; ++i) {
      ASSERT_OK(Put(absl::StrCat("key", i), rng_.Bytes(1000))) << i;
      ASSERT_OK(Sync()) << i;
    }
  }

  void ExpectAll() {
    for (int i = 0; i < kKeyCount; ++i) {
      ASSERT_OK_AND_ASSIGN(const ReadResult read, engine_->Get(absl::StrCat("key", i), Noon()));
      ASSERT_TRUE(read.found) << i;
    }
  }
};

TEST_F(OpenFilesTest, AreFewHoweverLongTheLogIs) {
  fs_.set_open_files_max(16);
  Open();
  PutAll();
  ExpectAll();
  for (bool ended_pass = false; !ended_pass;) {
    ASSERT_OK_AND_ASSIGN(const ScrubProgress progress, engine_->Scrub());
    EXPECT_FALSE(progress.finding.has_value());
    ended_pass = progress.ended_pass;
  }
  // Half of them die: compaction has to open files, too.
  for (int i = 0; i < kKeyCount; i += 2) ASSERT_OK(Put(absl::StrCat("key", i), "short"));
  ASSERT_OK(Sync());
  for (int i = 0; i < 2000; ++i) {
    const absl::StatusOr<bool> more = engine_->Maintain();
    if (!more.ok()) ASSERT_THAT(more, StatusIs(absl::StatusCode::kResourceExhausted));
  }
  EXPECT_GT(engine_->stats().compacted_segment_count, 10u);
  ExpectAll();
  Open();
  ExpectAll();
}

TEST_F(OpenFilesTest, ThatCannotBeHadForAWhileAreNeitherDamageNorAFullDisk) {
  Open();
  PutAll();
  ASSERT_OK(engine_->Maintain());
  engine_.reset();
  Open();
  fs_.set_open_files_max(0);
  int refused_count = 0;
  for (int i = 0; i < kKeyCount; ++i) {
    const absl::Status read = engine_->Get(absl::StrCat("key", i), Noon()).status();
    if (read.ok()) continue;
    ASSERT_THAT(read, StatusIs(absl::StatusCode::kResourceExhausted));
    ++refused_count;
  }
  EXPECT_GT(refused_count, kKeyCount / 2);
  absl::Status refused;
  while (refused.ok()) {
    refused = Put("other", rng_.Bytes(1000));
    if (refused.ok()) ASSERT_OK(Sync());
  }
  EXPECT_THAT(refused,
              StatusIs(absl::StatusCode::kResourceExhausted, HasSubstr("too many open files")));
  EXPECT_EQ(base::ReasonOf(refused), "");
  engine_->Maintain().IgnoreError();
  ASSERT_OK(engine_->status());
  fs_.set_open_files_max(UINT64_MAX);
  EXPECT_OK(Put("other", std::string(1000, 'v')));
  EXPECT_EQ(engine_->stats().damaged_key_count, 0u);
  ExpectAll();
}

}  // namespace
}  // namespace slipstream::storage
