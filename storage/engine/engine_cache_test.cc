// What the value cache may and may not change about Engine::Get.

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/format/frame.h"
#include "storage/format/record.h"
#include "storage/io/memory_file_system.h"
#include "storage/options.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;
using testing::EngineFixture;
using testing::Noon;
using testing::SegmentPath;

class EngineCacheTest : public EngineFixture {
 protected:
  EngineCacheTest() { options_.value_cache_bytes = 64 << 20; }

  void SetUp() override { Open(); }

  // As the fixture's, and makes it durable.
  void Put(absl::string_view key, absl::string_view value) {
    ASSERT_OK(EngineFixture::Put(key, value));
    Sync();
  }

  uint64_t read_count() { return fs_.call_count(MemoryFileSystem::Operation::kRead); }
};

TEST_F(EngineCacheTest, SecondGetReadsNoDiskAndSaysTheSame) {
  Put("key", "value");
  Open();  // With an empty cache.
  const uint64_t before = read_count();
  ASSERT_OK_AND_ASSIGN(const ReadResult first, engine_->Get("key", Noon()));
  EXPECT_EQ(read_count(), before + 1);
  ASSERT_OK_AND_ASSIGN(const ReadResult second, engine_->Get("key", Noon()));
  EXPECT_EQ(read_count(), before + 1);
  EXPECT_TRUE(second.found);
  EXPECT_EQ(second.value, "value");
  EXPECT_EQ(second.version, first.version);
  EXPECT_EQ(second.lsn, 0u);
  const EngineStats stats = engine_->stats();
  EXPECT_EQ(stats.value_cache_hit_count, 1u);
  EXPECT_EQ(stats.value_cache_miss_count, 1u);
  EXPECT_GT(stats.value_cache_bytes, 0u);
}

TEST_F(EngineCacheTest, WhatWasJustPutIsReadWithoutDiskWhileThereIsRoom) {
  Put("key", "value");
  const uint64_t before = read_count();
  EXPECT_EQ(Value("key"), "value");
  EXPECT_EQ(read_count(), before);
  // More than the cache takes: what is put afterwards is not kept until somebody reads it.
  options_.value_cache_bytes = 256 << 10;
  Open();
  for (int i = 0; i < 2000; ++i) Put(absl::StrCat("key", i), std::string(200, 'v'));
  Put("late", "value");
  const uint64_t full = read_count();
  EXPECT_EQ(Value("late"), "value");
  EXPECT_EQ(read_count(), full + 1);
  EXPECT_EQ(Value("late"), "value");
  EXPECT_EQ(read_count(), full + 1);
  EXPECT_LE(engine_->stats().value_cache_bytes, options_.value_cache_bytes);
}

TEST_F(EngineCacheTest, SwitchedOffEachGetReads) {
  options_.value_cache_bytes = 0;
  Open();
  Put("key", "value");
  const uint64_t before = read_count();
  EXPECT_EQ(Value("key"), "value");
  EXPECT_EQ(Value("key"), "value");
  EXPECT_EQ(read_count(), before + 2);
  EXPECT_EQ(engine_->stats().value_cache_miss_count, 0u);
}

TEST_F(EngineCacheTest, WhatIsNotYetDurableIsSaidSoFromTheCacheToo) {
  ASSERT_OK(EngineFixture::Put("key", "value"));
  for (int i = 0; i < 2; ++i) {
    ASSERT_OK_AND_ASSIGN(const ReadResult read, engine_->Get("key", Noon()));
    EXPECT_EQ(read.lsn, 1u);
  }
  EXPECT_EQ(engine_->stats().value_cache_hit_count, 2u);
}

TEST_F(EngineCacheTest, NothingOldIsServed) {
  Put("key", "first");
  EXPECT_EQ(Value("key"), "first");
  Put("key", "second");
  EXPECT_EQ(Value("key"), "second");
  EXPECT_EQ(Value("key"), "second");
  ASSERT_OK(Delete("key"));
  EXPECT_EQ(Value("key"), "absent");
  const Record record{.key = "key",
                      .value = "third",
                      .version = {.hlc = engine_->last_hlc() + 1, .actor = base::ActorId{7}},
                      .sequence = 1,
                      .expires_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(Noon())) + 5};
  ASSERT_OK(engine_->Apply({record}, Atomicity::kEach, Noon()));
  EXPECT_EQ(Value("key"), "third");
  EXPECT_EQ(Value("key", Noon() + absl::Milliseconds(4)), "third");
  EXPECT_EQ(Value("key", Noon() + absl::Milliseconds(5)), "absent");
}

TEST_F(EngineCacheTest, OfABatchTheLastWriteOfAKeyCounts) {
  options_.value_cache_bytes = 256 << 10;
  const std::string large(600, 'v');  // More than the cache takes of one key.
  const Mutation first{.key = "key", .value = "first"};
  const Mutation second{.key = "key", .value = "second"};
  const Mutation too_large{.key = "key", .value = large};
  const Mutation remove{.kind = Mutation::Kind::kDelete, .key = "key"};
  for (const bool is_full : {false, true}) {
    Open();
    for (int i = 0; is_full && i < 2000; ++i) Put(absl::StrCat("key", i), std::string(200, 'v'));
    const auto write = [this](const std::vector<Mutation>& mutations) {
      // In use, so that its next value may stay in a full cache.
      for (int i = 0; i < 3; ++i) Value("key");
      ASSERT_OK(engine_->Write(mutations, Atomicity::kEach, Noon()));
    };
    write({first, second});
    EXPECT_EQ(Value("key"), "second");
    write({first, too_large});
    EXPECT_EQ(Value("key"), large);
    write({first, remove});
    EXPECT_EQ(Value("key"), "absent");
    write({remove, first});
    EXPECT_EQ(Value("key"), "first");
  }
}

TEST_F(EngineCacheTest, WhatReplacesAValueInUseIsKeptInAFullCache) {
  options_.value_cache_bytes = 256 << 10;
  Open();
  for (int i = 0; i < 2000; ++i) Put(absl::StrCat("key", i), std::string(200, 'v'));
  for (int i = 0; i < 3; ++i) Value("key7");
  Put("key7", "value");
  const uint64_t before = read_count();
  EXPECT_EQ(Value("key7"), "value");
  EXPECT_EQ(read_count(), before);
}

// Between the look for the entry and the record's arrival from the disk, the key changes.
TEST_F(EngineCacheTest, WhatAReadBringsTooLateIsNotKept) {
  const auto get = [this] { return engine_->Get("key", Noon())->value; };
  const auto get_many = [this] {
    return engine_->GetMany({"key"}, Noon(), /*bytes_max=*/1000)[0]->value;
  };
  for (const std::function<std::string()>& read : {std::function(get), std::function(get_many)}) {
    Put("key", "old");
    Open();
    bool is_first = true;
    fs_.set_read_hook([this, &is_first] {
      if (!std::exchange(is_first, false)) return;
      ASSERT_OK(EngineFixture::Put("key", "new"));
    });
    EXPECT_EQ(read(), "old");
    EXPECT_FALSE(is_first);
    fs_.set_read_hook(nullptr);
    EXPECT_EQ(Value("key"), "new");
  }
}

// A get that the cache answers does not wait for the locks under which a batch is published.
TEST_F(EngineCacheTest, NoGetSeesATransactionInPart) {
  const std::vector<std::string> keys = {"a", "b", "c", "d"};
  const auto write = [this, &keys](int round) {
    const std::string value = absl::StrCat(round);
    std::vector<Mutation> mutations;
    for (const std::string& key : keys) mutations.push_back({.key = key, .value = value});
    SLIP_CHECK_OK(engine_->Write(mutations, Atomicity::kAll, Noon()).status());
  };
  write(0);
  std::atomic<bool> done{false};
  std::atomic<int> read_count{0};
  std::thread reader([&] {
    for (; !done; ++read_count) {
      int least = 0;
      for (const std::string& key : keys) {
        int round = 0;
        SLIP_CHECK(absl::SimpleAtoi(engine_->Get(key, Noon())->value, &round));
        SLIP_CHECK(round >= least);
        least = round;
      }
    }
  });
  for (int round = 1; round <= 3000 || read_count < 1000; ++round) {
    write(round);
    if (round % 64 == 0) ASSERT_OK(engine_->Flush(Engine::FlushMode::kSync));
  }
  done = true;
  reader.join();
}

TEST_F(EngineCacheTest, DamagedRecordIsNeverKept) {
  Put("key", "value");
  Open();
  fs_.FlipBit(SegmentPath(1), kPageBytes + kFrameHeaderBytes + kRecordHeaderBytes + 4, 2);
  for (int i = 0; i < 2; ++i) {
    EXPECT_THAT(engine_->Get("key", Noon()), StatusIs(absl::StatusCode::kDataLoss));
  }
  EXPECT_EQ(engine_->stats().value_cache_bytes, 0u);
}

TEST_F(EngineCacheTest, QuarantinedKeyIsNotServedFromTheCache) {
  Put("key", "value");
  EXPECT_EQ(Value("key"), "value");
  fs_.FlipBit(SegmentPath(1), kPageBytes + kFrameHeaderBytes + kRecordHeaderBytes + 4, 2);
  // The cache holds what a client wrote, and serves it until the damage is found.
  EXPECT_EQ(Value("key"), "value");
  EXPECT_THAT(engine_->GetRecord(base::KeyIdOf("key"), nullptr),
              StatusIs(absl::StatusCode::kDataLoss));
  EXPECT_THAT(engine_->Get("key", Noon()), StatusIs(absl::StatusCode::kDataLoss));
}

TEST_F(EngineCacheTest, ABulkLoadKeepsNoValueAndLeavesNoOldOne) {
  options_.limits.batch_operations_max = 64;
  options_.segment_bytes = 64 << 10;
  Open();
  Put("0", "old");
  ASSERT_EQ(Value("0"), "old");
  std::vector<std::string> keys;
  for (int i = 0; i < 64; ++i) keys.push_back(std::to_string(i));
  std::vector<Mutation> puts;
  for (const std::string& key : keys) puts.push_back({.key = key, .value = "new"});
  ASSERT_OK(engine_->Write(puts, Atomicity::kEach, Noon()));
  Sync();
  EXPECT_FALSE(engine_->GetInMemory("1", Noon()).has_value());
  EXPECT_EQ(Value("0"), "new");
  puts.pop_back();
  ASSERT_OK(engine_->Write(puts, Atomicity::kEach, Noon()));
  Sync();
  EXPECT_TRUE(engine_->GetInMemory("1", Noon()).has_value());
}

TEST_F(EngineCacheTest, OfWhatPeersPushTheNewestIsReadWithoutDisk) {
  const auto record = [](std::string value, base::Hlc hlc) {
    return Record{
        .key = "key", .value = value, .version = {hlc, base::ActorId{7}}, .sequence = hlc};
  };
  ASSERT_OK(engine_->Apply({record("old", 1), record("newest", 3), record("late", 2)},
                           Atomicity::kEach, Noon()));
  Sync();
  const uint64_t before = read_count();
  EXPECT_EQ(Value("key"), "newest");
  EXPECT_EQ(read_count(), before);
}

}  // namespace
}  // namespace slipstream::storage
