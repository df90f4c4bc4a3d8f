// Bursts of keys fill a small disk, and then expire or are deleted. Whatever their shape, and
// however the background work and restarts fall between them, the store gets the space back by
// itself.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/random.h"
#include "base/testing/sample.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using testing::Noon;

constexpr uint64_t kSegmentBytes = 1 << 20;
constexpr uint64_t kBatchBytes = kSegmentBytes / 4;
constexpr uint64_t kBytesBesideKeyAndValue = 100;
constexpr int kStepsMax = 5000;
constexpr size_t kDeletesMax = 100;

// Two segments are prepared. The one in use may be full of keys that are gone, which the index then
// has too. On a disk with room, a few more such keys wait for a checkpoint and a spill.
uint64_t UsedBytesMax(uint64_t lasting_bytes) { return lasting_bytes * 3 / 2 + 6 * kSegmentBytes; }

class BurstTest : public testing::EngineFixture, public ::testing::WithParamInterface<int> {
 protected:
  BurstTest() {
    options_.compression = Compression::kNone;
    options_.limits.key_bytes_max = 4096;
    options_.limits.batch_operations_max = kDeletesMax;
    options_.limits.batch_bytes_max = kBatchBytes;
    options_.limits.transaction_buffer_bytes = options_.limits.transaction_bytes_max = kBatchBytes;
    options_.segment_bytes = kSegmentBytes;
    options_.frame_bytes_target = options_.unflushed_bytes_max = kBatchBytes;
    options_.compaction_step_bytes = kSegmentBytes / 8;
    options_.checkpoint_bytes = kSegmentBytes << (2 + chance_.Below(5));
    options_.recent_keys_bytes = kSegmentBytes << (2 * chance_.Below(3));
    fs_.set_capacity_bytes(capacity_bytes_);
  }

  absl::Status PutUntil(uint64_t expires_at_ms, absl::string_view key, absl::string_view value) {
    const Mutation put{.key = key, .value = value, .expires_at_ms = expires_at_ms};
    return engine_->Write({put}, Atomicity::kEach, Noon()).status();
  }

  // With half of the seeds these expire too, but long after the test.
  void PutLasting(uint64_t bytes) {
    const std::string value(250 << chance_.Below(3), 'v');
    const uint64_t expires_at_ms = GetParam() % 2 == 0 ? 0 : 2 * soon_ms_;
    for (uint64_t i = 0; i < bytes / (value.size() + kBytesBesideKeyAndValue); ++i) {
      ASSERT_OK(PutUntil(expires_at_ms, absl::StrCat("lasting", lasting_count_++), value))
          << Usage();
    }
  }

  void PutBurst() {
    const std::string tail(250 << chance_.Below(5), '-');
    const std::string value(chance_.Below(4) == 0 ? 500 : 1, 'v');
    const uint64_t key_count = kBatchBytes / (tail.size() + value.size() + kBytesBesideKeyAndValue);
    const uint64_t steps_max = 1 << chance_.Below(8);
    const bool expires_meanwhile = chance_.Below(2) == 0;
    for (uint64_t batch = 4 + chance_.Below(capacity_bytes_ / kBatchBytes); batch > 0; --batch) {
      for (uint64_t i = 0; i < key_count; ++i) {
        if (!HadSpace(PutUntil(soon_ms_, absl::StrCat("burst", burst_count_++, tail), value)))
          break;
      }
      if (expires_meanwhile && chance_.Below(4) == 0) HadSpace(Expire());
      TakeSteps(1 + chance_.Below(steps_max));
    }
  }

  // Puts keys that do not expire, until maintenance makes no more room. Returns them.
  std::vector<std::string> PutUntilFull() {
    const std::string tail(60 << chance_.Below(7), '-');
    std::vector<std::string> keys;
    for (int refused_count = 0; refused_count < 20;) {
      std::string key = absl::StrCat("burst", keys.size(), tail);
      if (HadSpace(PutUntil(0, key, "v"))) {
        keys.push_back(std::move(key));
        if (keys.size() % 32 == 0) TakeSteps(1);
      } else {
        ++refused_count;
        TakeSteps(20);
      }
    }
    return keys;
  }

  // A tombstone is as long as the record of a tiny value, so this may have to wait for collection.
  absl::Status DeletePatiently(absl::Span<const std::string> keys) {
    std::vector<Mutation> deletes;
    for (const std::string& key : keys)
      deletes.push_back({.kind = Mutation::Kind::kDelete, .key = key});
    for (int tries = 1;; ++tries) {
      const absl::Status status = engine_->Write(deletes, Atomicity::kEach, Noon()).status();
      if (HadSpace(status) || tries == 8) return status;
      HadSpace(Expire());
      TakeSteps(100);
    }
  }

  // Ends all bursts so far.
  absl::Status Expire() {
    engine_->AllowDroppingExpired(absl::FromUnixMillis(static_cast<int64_t>(soon_ms_)));
    return engine_->RaiseFloor({.hlc = engine_->last_hlc(), .expiry_horizon_ms = soon_ms_++});
  }

  static bool HadSpace(const absl::Status& status) {
    EXPECT_TRUE(status.ok() || absl::IsResourceExhausted(status)) << status;
    return status.ok();
  }

  absl::StatusOr<bool> Step() {
    // Else the file system remembers each removed file, for a crash.
    EXPECT_OK(fs_.SyncDirectory(testing::kDirectory));
    return engine_->Maintain();
  }

  void TakeSteps(uint64_t count) {
    for (uint64_t i = 0; i < count; ++i) HadSpace(Step().status());
  }

  void SometimesRestart() {
    if (chance_.Below(5) != 0) return;
    Sync();
    Open();
  }

  // A daemon pauses for up to five seconds after a step that finds no space, so only a few may.
  void Rest() {
    int failed_count = 0;
    size_t idle_count = 0;
    for (int step = 0; idle_count <= 2 * Engine::kRestCalls; ++step) {
      ASSERT_LT(step, kStepsMax) << "never at rest: " << Usage();
      const absl::StatusOr<bool> more = Step();
      if (!HadSpace(more.status())) ++failed_count;
      ASSERT_LT(failed_count, 8) << more.status() << ": " << Usage();
      idle_count = more.value_or(true) ? 0 : idle_count + 1;
    }
  }

  void ExpectOnlyLasting() {
    const std::vector<Entry> entries = testing::AllEntries(*engine_);
    EXPECT_EQ(entries.size(), lasting_count_);
    EXPECT_OK(testing::CheckList(*engine_, entries));
  }

  std::string Usage() const {
    const EngineStats stats = engine_->stats();
    return absl::StrFormat("KiB: %d of %d used, %d in the log, %d in key runs, %d in recent keys",
                           fs_.used_bytes() >> 10, capacity_bytes_ >> 10, stats.log_bytes >> 10,
                           stats.key_index_bytes >> 10, stats.key_index_memory_bytes >> 10);
  }

  base::Random chance_{static_cast<uint64_t>(GetParam())};
  const uint64_t capacity_bytes_ = 11 * kSegmentBytes + chance_.Below(13 * kSegmentBytes);
  uint64_t soon_ms_ = static_cast<uint64_t>(absl::ToUnixMillis(Noon())) + 1;
  uint64_t lasting_count_ = 0;
  uint64_t burst_count_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Seeds, BurstTest, ::testing::Range(0, base::testing::IsSample() ? 6 : 60));

TEST_P(BurstTest, GetsItsSpaceBackAndListsWhatIsLeft) {
  constexpr int kBurstCount = 4;
  const uint64_t lasting_bytes = capacity_bytes_ / 5;
  Open();
  for (int burst = 0; burst < kBurstCount; ++burst) {
    ASSERT_NO_FATAL_FAILURE(PutLasting(lasting_bytes / kBurstCount));
    PutBurst();
    ASSERT_NO_FATAL_FAILURE(SometimesRestart());
    ASSERT_OK(Expire()) << Usage();
    TakeSteps(chance_.Below(100));
    ASSERT_NO_FATAL_FAILURE(SometimesRestart());
    ASSERT_NO_FATAL_FAILURE(Rest());
    ASSERT_LT(fs_.used_bytes(), UsedBytesMax(lasting_bytes)) << Usage();
    ASSERT_EQ(engine_->stats().key_index_share, 1) << Usage();
  }
  ExpectOnlyLasting();
}

// Until the first delete, this store may have nothing to collect.
TEST_P(BurstTest, TakesDeletesOfAllKeysThatHaveFilledIt) {
  options_.key_index = chance_.Below(3) != 0;
  Open();
  const uint64_t lasting_bytes = capacity_bytes_ / 6;
  ASSERT_NO_FATAL_FAILURE(PutLasting(lasting_bytes));
  std::vector<std::string> keys = PutUntilFull();
  if (chance_.Below(2) == 0) {
    for (size_t i = keys.size() - 1; i > 0; --i) std::swap(keys[i], keys[chance_.Below(i + 1)]);
  }
  ASSERT_NO_FATAL_FAILURE(SometimesRestart());
  const size_t batch_size = std::min(kDeletesMax, kBatchBytes / 8 / keys.front().size());
  const uint64_t batches_per_floor = 4 << chance_.Below(8);
  for (size_t first = 0; first < keys.size(); first += batch_size) {
    ASSERT_OK(DeletePatiently(absl::MakeSpan(keys).subspan(first, batch_size)))
        << first << " of " << keys.size() << "; " << Usage();
    Sync();
    if (chance_.Below(batches_per_floor) == 0) HadSpace(Expire());
    TakeSteps(chance_.Below(4));
  }
  ASSERT_OK(Expire()) << Usage();
  ASSERT_NO_FATAL_FAILURE(Rest());
  // On a disk with room, no checkpoint is made for less than an eighth of the entries.
  const uint64_t waiting_bytes = lasting_count_ / 7 * keys.front().size();
  EXPECT_LT(fs_.used_bytes(), UsedBytesMax(lasting_bytes) + waiting_bytes) << Usage();
  ExpectOnlyLasting();
}

}  // namespace
}  // namespace slipstream::storage
