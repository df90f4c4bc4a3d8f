// Background work that is late: writers take a part of it, so that dead records, collectable
// entries and the log behind the checkpoint do not grow without end when nobody calls Maintain
// often enough.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/engine/snapshot_source.h"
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

constexpr int kHeldKeyCount = 24;

std::string HeldKeyOf(int number) { return absl::StrCat("key", number); }

// The calls of threads that serve many clients, made while each read or write of the disk is held.
class EngineHeldDiskTest : public testing::EngineFixture {
 protected:
  void SetUp() override {
    options_ = testing::ColdOptions();
    Open();
    fs_.set_read_hook([this] { Hold(); });
    fs_.set_write_hook([this] { Hold(); });
  }

  void TearDown() override {
    if (server_.joinable()) server_.join();
    fs_.set_read_hook({});
    fs_.set_write_hook({});
  }

  // Returns when another thread has served. After a failure the disk is held no more.
  void Hold() {
    ASSERT_EQ(std::this_thread::get_id(), owner_) << "a call that must not wait uses the disk";
    if (server_.joinable()) return;
    served_ = std::make_unique<absl::Notification>();
    server_ = std::thread([this] {
      Serve();
      served_->Notify();
    });
    ASSERT_TRUE(served_->WaitForNotificationWithTimeout(absl::Minutes(1)));
    server_.join();
  }

  void Serve() {
    const Nonblocking nonblocking;
    EXPECT_OK(engine_->status());
    engine_->Snapshot();  // It takes the locks of all shards.
    engine_->stats();
    engine_->floor();
    engine_->expired_count();
    const std::string key = HeldKeyOf(++hold_count_ % kHeldKeyCount);
    engine_->GetInMemory(key, testing::Noon());
    const absl::Status checked = engine_->Transact({Lacking(key)}, {}, testing::Noon()).status();
    EXPECT_TRUE(checked.ok() || absl::IsAborted(checked) || IsWouldBlock(checked)) << checked;
    if (!serves_writes_) return;
    const absl::Status put = Put(absl::StrCat("served", hold_count_), "v").status();
    EXPECT_TRUE(put.ok() || IsWouldBlock(put)) << put;
  }

  static Precondition Lacking(const std::string& key) {
    return {.kind = Precondition::Kind::kLacking, .key = key};
  }

  // Writes all keys, and lets them leave memory.
  void WriteAndSettle() {
    serves_writes_ = true;
    for (int number = 0; number < kHeldKeyCount; ++number) {
      ASSERT_OK(Put(HeldKeyOf(number), std::string(500, 'v')));
      ASSERT_OK(engine_->Maintain());
    }
    Sync();
    serves_writes_ = false;  // Else the work would never end.
    Settle();
  }

  const std::thread::id owner_ = std::this_thread::get_id();
  std::thread server_;
  std::unique_ptr<absl::Notification> served_;
  int hold_count_ = 0;
  bool serves_writes_ = false;
};

TEST_F(EngineHeldDiskTest, ServesBesideBackgroundWork) {
  for (int round = 0; round < 2; ++round) WriteAndSettle();
  ASSERT_OK(Delete(HeldKeyOf(0)));
  ASSERT_OK(engine_->RaiseFloor({.hlc = engine_->last_hlc()}));
  Settle();
  ASSERT_OK(engine_->CountExpired(testing::Noon()));
  ASSERT_OK(engine_->PinSnapshot());
  while (engine_->stats().scrub_pass_count == 0) ASSERT_OK(engine_->Scrub());
  EXPECT_GT(engine_->stats().checkpoint_count, 0);
  EXPECT_GT(engine_->stats().compacted_segment_count, 0);
}

TEST_F(EngineHeldDiskTest, ServesBesideLookUpsOfColdKeys) {
  WriteAndSettle();
  const uint64_t count_before = engine_->run_read_count();
  for (int number = 0; number < kHeldKeyCount; number += 3) {
    ASSERT_OK(engine_->Get(HeldKeyOf(number), testing::Noon()));
    EXPECT_FALSE(
        engine_->Transact({Lacking(HeldKeyOf(number + 1))}, {{.key = "k"}}, testing::Noon()).ok());
    const Record record{
        .key = HeldKeyOf(number + 2), .version = {1, base::ActorId{7}}, .sequence = 1};
    ASSERT_OK(engine_->Apply({record}, Atomicity::kEach, testing::Noon()));
  }
  EXPECT_GT(engine_->run_read_count(), count_before + 3);
  EXPECT_GE(testing::AllEntries(*engine_).size(), kHeldKeyCount);
}

}  // namespace
}  // namespace slipstream::storage
