// Background work that is late: writers take a part of it, so that dead records, collectable
// entries and the log behind the checkpoint do not grow without end when nobody calls Maintain
// often enough.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <future>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/engine_stats.h"
#include "storage/io/memory_file_system.h"
#include "storage/io/nonblocking.h"
#include "storage/options.h"
#include "storage/precondition.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using testing::EngineFixture;
using testing::Noon;

constexpr int kKeyCount = 100;

class EngineMaintainTest : public EngineFixture {
 protected:
  EngineMaintainTest() {
    options_.compression = Compression::kNone;
    options_.compaction_step_bytes = 4096;
  }

  // Puts keys drawn from a few, so that nearly every put leaves a record dead.
  void PutSome(int count) {
    for (int i = 0; i < count; ++i) {
      const std::string key = absl::StrCat("key-", rng_.Below(kKeyCount));
      const std::string value(200, static_cast<char>('a' + rng_.Below(26)));
      ASSERT_OK(Put(key, value));
      latest_[key] = value;
    }
  }

  // Puts a hundred times and calls Maintain once, again and again; returns the greatest `figure` of
  // the engine's that was seen.
  uint64_t GreatestWhileMaintainIsRare(uint64_t EngineStats::*figure, int round_count) {
    uint64_t greatest = 0;
    for (int round = 0; round < round_count; ++round) {
      PutSome(100);
      EXPECT_OK(engine_->Maintain());
      greatest = std::max(greatest, engine_->stats().*figure);
    }
    return greatest;
  }

  void CheckReads() {
    for (const auto& [key, value] : latest_) {
      const auto found = engine_->Get(key, Noon());
      ASSERT_OK(found);
      EXPECT_EQ(found->value, value) << key;
    }
  }

  std::map<std::string, std::string> latest_;
};

// Without help each of the 8,000 puts stays: 5,760 KiB of segments, 200 times what is live.
TEST_F(EngineMaintainTest, WritersKeepTheLogShortWhenMaintainIsCalledRarely) {
  Open();
  EXPECT_LT(GreatestWhileMaintainIsRare(&EngineStats::log_bytes, 80), 20 * kKeyCount * 300);
  EXPECT_GT(engine_->stats().compacted_segment_count, 20);
  CheckReads();
}

// Without help there is no checkpoint: all 40 calls prepare segments.
TEST_F(EngineMaintainTest, WritersTakeALateCheckpoint) {
  options_.checkpoint_bytes = 16384;
  Open();
  EXPECT_LT(GreatestWhileMaintainIsRare(&EngineStats::replay_bytes, 40),
            12 * options_.checkpoint_bytes);
  EXPECT_GT(engine_->stats().checkpoint_count, 10);
  CheckReads();
}

// Sessions: each key is new, and ends some rounds later. The floor rises in every round.
class EngineSessionsTest : public EngineMaintainTest, public ::testing::WithParamInterface<bool> {
 protected:
  static constexpr uint64_t kKeysPerRound = 100;
  static constexpr uint64_t kRoundsAlive = 40;
  static constexpr uint64_t kLiveCount = kKeysPerRound * kRoundsAlive;
  static constexpr uint64_t kValueBytes = 100;

  EngineSessionsTest() {
    options_.segment_bytes = 128 << 10;
    options_.frame_bytes_target = options_.unflushed_bytes_max = 60 << 10;
    options_.compaction_step_bytes = 16 << 10;
  }

  static bool expires() { return GetParam(); }
  static std::string KeyOf(uint64_t round, uint64_t index) {
    return absl::StrCat(round, "/", index);
  }

  void WriteRound(uint64_t round) {
    const uint64_t now_ms = static_cast<uint64_t>(absl::ToUnixMillis(Noon())) + round;
    for (uint64_t i = 0; i < kKeysPerRound; ++i) {
      ASSERT_OK(engine_->Write({{.key = KeyOf(round, i),
                                 .value = value_,
                                 .expires_at_ms = expires() ? now_ms + kRoundsAlive : 0}},
                               Atomicity::kEach, Noon()));
      if (!expires() && round >= kRoundsAlive) ASSERT_OK(Delete(KeyOf(round - kRoundsAlive, i)));
    }
    ASSERT_OK(engine_->RaiseFloor({.hlc = engine_->last_hlc(), .expiry_horizon_ms = now_ms}));
  }

  const std::string value_ = std::string(kValueBytes, 'x');
};
INSTANTIATE_TEST_SUITE_P(Expire, EngineSessionsTest, ::testing::Bool());

// Ten times the live keys are written.
TEST_P(EngineSessionsTest, WritersKeepMemoryRunsAndLogNearTheLiveKeysWithoutMaintain) {
  Open();
  constexpr uint64_t kRoundCount = 10 * kRoundsAlive;
  for (uint64_t round = 0; round < kRoundCount; ++round) {
    WriteRound(round);
    const EngineStats stats = engine_->stats();
    ASSERT_LT(stats.live_key_count + stats.tombstone_count, 2 * kLiveCount) << round;
    ASSERT_LT(stats.run_entry_count, 4 * kLiveCount) << round;
    ASSERT_LT(stats.log_bytes, 5 * kLiveCount * 2 * kValueBytes) << round;
  }
  for (uint64_t round = 0; round < kRoundCount; ++round) {
    EXPECT_EQ(engine_->Get(KeyOf(round, 0), Noon()).value().found,
              round >= kRoundCount - kRoundsAlive)
        << round;
  }
}

// Whoever asks for the engine's figures takes the lock that a writer needs to help.
TEST_F(EngineMaintainTest, NobodyWaitsWhileMaintainPreparesASegment) {
  Open();
  PutSome(100);
  std::vector<std::future<EngineStats>> asked;
  bool has_waited = false;
  fs_.set_write_hook([&] {
    if (has_waited) return;
    asked.push_back(std::async(std::launch::async, [this] { return engine_->stats(); }));
    has_waited = asked.back().wait_for(std::chrono::seconds(30)) == std::future_status::timeout;
  });
  // Writers prepare only the segment that they need, so the next one is the first thing to do.
  EXPECT_OK(engine_->Maintain());
  fs_.set_write_hook({});
  EXPECT_FALSE(asked.empty());
  EXPECT_FALSE(has_waited);
}

// Under Nonblocking a writer takes no part of the work, and leaves the disk alone.
class EngineNonblockingTest : public testing::EngineFixture {
 protected:
  uint64_t DiskCallCount() {
    using Operation = MemoryFileSystem::Operation;
    return fs_.call_count(Operation::kRead) + fs_.call_count(Operation::kWrite);
  }

  // Makes a write as a server does: first without blocking, and again if that is refused.
  template <typename Write>
  void Serve(Write write) {
    const uint64_t call_count = DiskCallCount();
    const Lsn lsn = engine_->appended_lsn();
    const absl::Status status = [&] {
      const Nonblocking nonblocking;
      return write().status();
    }();
    ASSERT_EQ(DiskCallCount(), call_count);
    if (status.ok()) return;
    ASSERT_TRUE(IsWouldBlock(status)) << status;
    ASSERT_EQ(engine_->appended_lsn(), lsn);
    ++refused_count_;
    ASSERT_OK(write());
  }

  int refused_count_ = 0;
};

TEST_F(EngineNonblockingTest, LeavesFlushesSegmentsAndLateWorkToASecondAttempt) {
  constexpr int kWriteCount = 4000;
  Open();
  std::map<std::string, std::string> expected;
  for (int index = 0; index < kWriteCount; ++index) {
    const std::string key = absl::StrCat("key", rng_.Below(50));
    expected[key] = rng_.Bytes(60);
    ASSERT_NO_FATAL_FAILURE(Serve([&] { return Put(key, expected[key]); }));
    // Too seldom to keep up, so the writers have to help.
    if (index % 500 == 0) ASSERT_OK(engine_->Maintain());
  }
  EXPECT_GT(refused_count_, 0);
  EXPECT_LT(refused_count_, kWriteCount / 2);
  for (const auto& [key, value] : expected) EXPECT_EQ(Value(key), value);
}

TEST_F(EngineNonblockingTest, SomeSmallWritesPassWhileALoadWaitsForMemory) {
  options_ = {};
  options_.segment_bytes = 8 << 20;
  options_.value_cache_bytes = 0;
  options_.memory_limit_bytes = 1 << 20;
  Open();
  Settle();
  ASSERT_OK(Put("first", ""));
  const Nonblocking nonblocking;
  const auto write = [this](size_t count) {
    std::vector<std::string> keys(count);
    std::vector<Mutation> puts;
    for (std::string& key : keys) puts.push_back({.key = key = rng_.Bytes(8)});
    return engine_->Write(puts, Atomicity::kEach, testing::Noon()).status();
  };
  while (write(100).ok()) {
  }
  ASSERT_TRUE(IsWouldBlock(write(100)));
  size_t passed_count = 0;
  while (write(1).ok()) ++passed_count;
  EXPECT_GT(passed_count, 100);
  EXPECT_LT(passed_count, 1000);
}

TEST_F(EngineNonblockingTest, RefusesAConditionOnAColdKey) {
  options_.checkpoint_bytes = 4096;
  Open();
  for (int index = 0; index < 200; ++index) ASSERT_OK(Put(absl::StrCat("key", index), "value"));
  Sync();
  Settle();
  ASSERT_OK(engine_->Close());
  Open();
  const auto compare = [this] {
    return engine_->Transact({{.kind = Precondition::Kind::kPresent, .key = "key0"}}, {},
                             testing::Noon());
  };
  Serve(compare);
  EXPECT_EQ(refused_count_, 1);
  Serve(compare);
  EXPECT_EQ(refused_count_, 1) << "its entry is in memory now";
}

}  // namespace
}  // namespace slipstream::storage
