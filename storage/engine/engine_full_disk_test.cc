// A full disk takes deletes until nothing is left to delete: in any order of keys, whatever the
// length of their values, each synced by itself, also after restarts and crashes on the way.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/error_reason.h"
#include "base/random.h"
#include "base/status_macros.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/format/frame.h"
#include "storage/format/segment.h"
#include "storage/io/memory_file_system.h"
#include "storage/options.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;
using testing::kDirectory;
using testing::Noon;

constexpr uint64_t kSegmentBytes = 512 << 10;
constexpr size_t kKeysPerBatch = 50;

// Maintains `engine` until it has nothing more to do, or fails.
absl::Status Settle(Engine& engine) {
  for (;;) {
    const absl::StatusOr<bool> more = engine.Maintain();
    if (!more.value_or(false)) return more.status();
  }
}

class EngineFullDiskTest : public ::testing::Test {
 protected:
  EngineFullDiskTest() {
    options_.limits.value_bytes_max = 64 << 10;
    options_.limits.batch_operations_max = 100;
    options_.limits.batch_bytes_max = 128 << 10;
    options_.segment_bytes = kSegmentBytes;
    options_.frame_bytes_target = 128 << 10;
    options_.unflushed_bytes_max = 256 << 10;
    options_.compaction_step_bytes = 64 << 10;
    options_.compression = Compression::kNone;
    options_.value_cache_bytes = 0;
  }

  void Open() {
    engine_.reset();
    ASSERT_OK_AND_ASSIGN(engine_, Engine::Open(&fs_, kDirectory, options_, &rng_, nullptr));
  }

  absl::Status Put(absl::Span<const std::string> keys, size_t value_bytes) {
    const std::string value = rng_.Bytes(value_bytes);
    std::vector<Mutation> puts;
    for (const std::string& key : keys) puts.push_back({.key = key, .value = value});
    SLIP_RETURN_IF_ERROR(engine_->Write(puts, Atomicity::kEach, Noon()).status());
    keys_.insert(keys_.end(), keys.begin(), keys.end());
    return engine_->Flush(Engine::FlushMode::kSync).status();
  }

  // Deletes `key` as a client does that waits for each answer.
  absl::Status Delete(absl::string_view key) {
    const Mutation remove{.kind = Mutation::Kind::kDelete, .key = key};
    SLIP_RETURN_IF_ERROR(engine_->Write({remove}, Atomicity::kEach, Noon()).status());
    return engine_->Flush(Engine::FlushMode::kSync).status();
  }

  // Opens a store on a disk for so many segments and a part of one, and puts values until it is
  // full; leaves the keys in a random order.
  void Fill(int segment_count, size_t value_bytes) {
    fs_.set_capacity_bytes(static_cast<uint64_t>(segment_count) * kSegmentBytes +
                           kSegmentBytes / 3);
    Open();
    ASSERT_OK(engine_->Maintain());
    PutUntilFull(value_bytes);
  }

  void PutUntilFull(size_t value_bytes) {
    // Whole batches, then what still fits of one.
    size_t batch_size = std::min(kKeysPerBatch, (64 << 10) / (value_bytes + 1) + 1);
    for (int number = 0; batch_size != 0;) {
      std::vector<std::string> keys;
      for (size_t i = 0; i < batch_size; ++i) keys.push_back(absl::StrCat("key", number++));
      const absl::Status put = Put(keys, value_bytes);
      if (put.ok()) continue;
      ASSERT_THAT(put, StatusIs(absl::StatusCode::kResourceExhausted));
      batch_size /= 2;
    }
    for (size_t i = keys_.size() - 1; i > 0; --i) std::swap(keys_[i], keys_[rng_.Below(i + 1)]);
  }

  absl::Status PutUrgently() {
    const Mutation put{.key = "pairing", .value = "words", .is_urgent = true};
    SLIP_RETURN_IF_ERROR(engine_->Write({put}, Atomicity::kEach, Noon()).status());
    return engine_->Flush(Engine::FlushMode::kSync).status();
  }

  // Maintains the store while another program takes whatever is free.
  void MaintainBesideAFiller() {
    for (absl::StatusOr<bool> more = true; more.value_or(false);) {
      fs_.set_capacity_bytes(fs_.used_bytes());
      more = engine_->Maintain();
      ASSERT_TRUE(more.ok() || absl::IsResourceExhausted(more.status())) << more.status();
    }
    fs_.set_capacity_bytes(fs_.used_bytes());
  }

  MemoryFileSystem fs_;
  base::Random rng_{5};
  Options options_;
  std::unique_ptr<Engine> engine_;
  std::vector<std::string> keys_;
};

struct FullDiskCase {
  int segment_count;
  size_t value_bytes;
};

class EngineFullDiskSizeTest : public EngineFullDiskTest,
                               public ::testing::WithParamInterface<FullDiskCase> {};

INSTANTIATE_TEST_SUITE_P(Sizes, EngineFullDiskSizeTest,
                         ::testing::Values(FullDiskCase{4, 0}, FullDiskCase{6, 300},
                                           FullDiskCase{10, 8000}, FullDiskCase{10, 60'000}));

TEST_P(EngineFullDiskSizeTest, TakesDeletesUntilNothingIsLeft) {
  Fill(GetParam().segment_count, GetParam().value_bytes);
  for (size_t i = 0; i < keys_.size(); ++i) {
    ASSERT_OK(Delete(keys_[i])) << i << " of " << keys_.size();
  }
  EXPECT_EQ(engine_->stats().live_key_count, 0u);
  EXPECT_OK(engine_->status());
  // The tombstones of keys without values take all that these took.
  if (GetParam().value_bytes == 0) return;
  const std::vector<std::string> again = {"again"};
  EXPECT_OK(Put(again, 1000));
}

TEST_F(EngineFullDiskTest, TakesDeletesThroughRestartsAndCrashes) {
  Fill(8, 3000);
  base::Random power(7);
  for (size_t i = 0; i < keys_.size(); ++i) {
    ASSERT_OK(Delete(keys_[i])) << i << " of " << keys_.size();
    // Compaction is somewhere in the middle, mostly.
    if (const absl::StatusOr<bool> more = engine_->Maintain(); !more.ok()) {
      ASSERT_THAT(more, StatusIs(absl::StatusCode::kResourceExhausted));
    }
    if (i % 23 != 0) continue;
    if (power.Below(3) == 0) {
      ASSERT_OK(engine_->Close());
    } else {
      fs_.Crash(&power);
    }
    Open();
    ASSERT_EQ(engine_->stats().damaged_key_count, 0u);
    ASSERT_OK_AND_ASSIGN(const ReadResult gone, engine_->Get(keys_[i], Noon()));
    ASSERT_FALSE(gone.found);
    if (i + 1 == keys_.size()) break;
    ASSERT_OK_AND_ASSIGN(const ReadResult kept, engine_->Get(keys_.back(), Noon()));
    ASSERT_TRUE(kept.found);
  }
}

TEST_F(EngineFullDiskTest, ANewStoreTakesLittle) {
  options_ = Options{};
  Open();
  const std::vector<std::string> one = {"key"};
  ASSERT_OK(Put(one, 100));
  ASSERT_OK(Settle(*engine_));
  EXPECT_LT(fs_.used_bytes(), uint64_t{40} << 20);
}

// Else whoever deletes what is not there fills the disk with tombstones, for good.
TEST_F(EngineFullDiskTest, DeletesOfAbsentKeysLeaveTheReserveAlone) {
  Fill(4, 3000);
  absl::Status refused;
  for (int i = 0; refused.ok(); ++i) refused = Delete(absl::StrCat("absent", i));
  EXPECT_THAT(refused, StatusIs(absl::StatusCode::kResourceExhausted));
  EXPECT_EQ(base::ReasonOf(refused), base::kReasonDiskFull);
  for (const std::string& key : keys_) ASSERT_OK(Delete(key));
}

TEST_F(EngineFullDiskTest, TakesAnUrgentPutWhereItTakesNoOther) {
  Fill(4, 3000);
  Mutation put{.key = "pairing", .value = "words"};
  const auto write = [&] {
    SLIP_RETURN_IF_ERROR(engine_->Write({put}, Atomicity::kEach, Noon()).status());
    return engine_->Flush(Engine::FlushMode::kSync).status();
  };
  absl::Status refused;
  while (refused.ok()) refused = write();
  ASSERT_EQ(base::ReasonOf(refused), base::kReasonDiskFull);
  put.is_urgent = true;
  EXPECT_OK(write());
}

TEST_F(EngineFullDiskTest, KeepsItsReserveFromAProgramThatTakesAllFreeSpace) {
  Open();
  ASSERT_OK(Settle(*engine_));
  fs_.set_capacity_bytes(6 * kSegmentBytes + kSegmentBytes / 3);
  PutUntilFull(3000);
  for (size_t i = 0; i < 20; ++i) ASSERT_OK(Delete(keys_[i]));
  const uint64_t used_bytes = fs_.used_bytes();
  MaintainBesideAFiller();
  EXPECT_GT(engine_->stats().compacted_segment_count, 1u);
  EXPECT_GT(fs_.used_bytes() + kSegmentBytes / 2, used_bytes);
  EXPECT_OK(Delete(keys_.back()));
}

// Each round loses power at a later call, until two segments have been compacted.
TEST_F(EngineFullDiskTest, KeepsAllKeysThroughACrashWhileADroppedFileBecomesTheReserve) {
  Fill(4, 30'000);
  const size_t deleted_count = keys_.size() / 5;
  for (size_t i = 0; i < deleted_count; ++i) ASSERT_OK(Delete(keys_[i]));
  ASSERT_OK(engine_->Close());
  for (uint64_t call = 1, compacted_count = 0; compacted_count < 2; ++call) {
    ASSERT_LT(call, 1000u);
    const std::unique_ptr<MemoryFileSystem> disk = fs_.Clone();
    ASSERT_OK_AND_ASSIGN(std::unique_ptr<Engine> engine,
                         Engine::Open(disk.get(), kDirectory, options_, &rng_, nullptr));
    disk->InjectFault({.call = call, .lasting = true});
    ASSERT_FALSE(Settle(*engine).ok());
    compacted_count = engine->stats().compacted_segment_count;
    engine.reset();
    disk->Crash(&rng_);
    const std::unique_ptr<MemoryFileSystem> left = disk->Clone();
    ASSERT_OK_AND_ASSIGN(const std::unique_ptr<Engine> reopened,
                         Engine::Open(left.get(), kDirectory, options_, &rng_, nullptr));
    ASSERT_TRUE(reopened->recovery_report().damaged.empty()) << call;
    for (size_t i = 0; i < keys_.size(); ++i) {
      ASSERT_OK_AND_ASSIGN(const ReadResult read, reopened->Get(keys_[i], Noon()));
      ASSERT_EQ(read.found, i >= deleted_count) << call;
    }
  }
}

TEST_F(EngineFullDiskTest, DoesNotClearAFileThatASnapshotLinksDuringItsCompaction) {
  Fill(4, 30'000);
  for (const absl::string_view key : {"key0", "key1"}) ASSERT_OK(Delete(key));
  while (engine_->stats().copied_bytes == 0) ASSERT_OK(engine_->Maintain());
  const std::string path = JoinPath(kDirectory, SegmentFileName(1));
  const std::string contents = fs_.Contents(path);
  ASSERT_OK(fs_.Link(path, "/linked"));
  while (engine_->stats().compacted_segment_count == 0) ASSERT_OK(engine_->Maintain());
  ASSERT_THAT(fs_.Open(path, OpenMode::kRead), StatusIs(absl::StatusCode::kNotFound));
  EXPECT_TRUE(fs_.Contents("/linked") == contents);
}

TEST_F(EngineFullDiskTest, TakesAnUrgentPutWhereOthersHaveTheSpaceOfTheReserve) {
  options_.reserve_segments = 0;
  Open();
  ASSERT_OK(PutUrgently());
  ASSERT_OK(engine_->Close());
  ASSERT_LT(fs_.used_bytes(), 2 * kSegmentBytes);
  fs_.set_capacity_bytes(fs_.used_bytes() + 4 * kPageBytes);
  options_.reserve_segments = 1;
  Open();
  MaintainBesideAFiller();
  ASSERT_EQ(base::ReasonOf(Delete("pairing")), base::kReasonDiskFull);
  EXPECT_OK(PutUrgently());
}

// Earlier versions let deletes and halves of copies take the whole reserve.
TEST_F(EngineFullDiskTest, AScrubberThatRestsInASegmentDoesNotKeepItsSpace) {
  options_.scrub_step_bytes = kPageBytes;
  Fill(8, 3000);
  ASSERT_OK(engine_->Scrub());
  for (const std::string& key : keys_) ASSERT_OK(Delete(key));
  ASSERT_OK(Settle(*engine_));
  const uint64_t used_bytes = fs_.used_bytes();
  for (ScrubProgress progress; !progress.ended_pass;) {
    ASSERT_OK_AND_ASSIGN(progress, engine_->Scrub());
    ASSERT_FALSE(progress.finding.has_value());
  }
  EXPECT_EQ(fs_.used_bytes(), used_bytes);
}

// With a floor, only the copy of the oldest segment is sure to fit into a short one.
TEST_F(EngineFullDiskTest, GetsItsReserveBackBehindAnOldestSegmentThatStays) {
  Fill(8, 3000);
  ASSERT_OK(engine_->RaiseFloor({.hlc = 1, .expiry_horizon_ms = 1}));
  options_.reserve_segments = 0;
  Open();
  // The oldest segment keeps all its keys, and the others a tenth.
  for (int number = 200; number < static_cast<int>(keys_.size()); ++number) {
    const std::string key = absl::StrCat("key", number);
    const Mutation remove{.kind = Mutation::Kind::kDelete, .key = key};
    if (number % 10 != 0) ASSERT_OK(engine_->Write({remove}, Atomicity::kEach, Noon()));
  }
  for (int number = 0; Put({absl::StrCat("later", number)}, 3000).ok();) ++number;
  options_.reserve_segments = 1;
  Open();
  ASSERT_OK(Settle(*engine_));
  EXPECT_OK(Put({"again"}, 1000));
}

TEST_F(EngineFullDiskTest, TakesMoreDeletesOfAPeerAtOnceThanItHasRoomFor) {
  options_.frame_bytes_target = 256 << 10;
  fs_.set_capacity_bytes(6 * kSegmentBytes + kSegmentBytes / 3);
  Open();
  std::vector<Record> records;
  // Nothing is flushed in between, so compaction finds nothing to gain.
  for (absl::Status taken; taken.ok();) {
    const uint64_t number = records.size() + 1;
    records.push_back({.key = absl::StrCat("key", number),
                       .value = std::string(300, 'v'),
                       .version = {number, base::ActorId{7}},
                       .sequence = number});
    taken = engine_->Apply({records.back()}, Atomicity::kEach, Noon()).status();
  }
  records.pop_back();
  for (Record& record : records) {
    record.value.clear();
    record.tombstone = true;
    record.version.hlc = record.sequence += records.size();
  }
  ASSERT_OK(engine_->Apply(records, Atomicity::kEach, Noon()));
  EXPECT_EQ(engine_->stats().live_key_count, 0u);
}

TEST_F(EngineFullDiskTest, GoesOnWhereTheReserveIsGone) {
  Fill(8, 3000);
  options_.reserve_segments = 0;
  Open();
  const size_t page_count = (kSegmentBytes / 4 + kSegmentBytes) / kPageBytes - 2;
  for (size_t i = 0; i < page_count; ++i) ASSERT_OK(Delete(keys_[i]));
  ASSERT_EQ(engine_->stats().compacted_segment_count, 0u);
  options_.reserve_segments = 1;
  Open();
  for (size_t i = page_count; i < keys_.size(); ++i) {
    ASSERT_OK(Delete(keys_[i])) << i << " of " << keys_.size();
  }
}

}  // namespace
}  // namespace slipstream::storage
