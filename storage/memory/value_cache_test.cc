#include "storage/memory/value_cache.h"

#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/version.h"
#include "gtest/gtest.h"

namespace slipstream::storage {
namespace {

constexpr uint64_t kCacheBytes = 4 << 20;

std::string KeyOf(uint64_t number) { return absl::StrCat("key-", number); }

base::KeyId IdOf(uint64_t number) { return base::KeyIdOf(KeyOf(number)); }

// Of the record of key `number`.
ValueCache::Origin OriginOf(uint64_t number) {
  return {.version = {.hlc = 1 + number, .actor = base::ActorId{7}},
          .expires_at_ms = number % 3,
          .location = {.segment_number = static_cast<uint32_t>(1 + number / 1000),
                       .offset = static_cast<uint32_t>(4096 + number % 1000 * 512)}};
}

std::string ValueOf(uint64_t number) { return absl::StrCat(number, std::string(300, 'v')); }

// As a Get does: looks, and keeps what it had to read. Returns whether it was there.
bool Read(ValueCache& cache, uint64_t number) {
  const absl::optional<ValueCache::Found> found = cache.Find(IdOf(number), KeyOf(number));
  if (found.has_value()) {
    SLIP_CHECK(found->value == ValueOf(number));
    SLIP_CHECK(found->origin.version == OriginOf(number).version);
    return true;
  }
  const ValueCache::Lease lease = cache.LeaseFor(IdOf(number));
  cache.Insert(IdOf(number), lease, KeyOf(number), OriginOf(number), ValueOf(number));
  return false;
}

// As a writer does.
void Write(ValueCache& cache, uint64_t number) {
  cache.Forget(IdOf(number));
  cache.InsertWritten(IdOf(number), KeyOf(number), OriginOf(number), ValueOf(number));
}

bool Has(ValueCache& cache, uint64_t number) {
  return cache.Find(IdOf(number), KeyOf(number)).has_value();
}

TEST(ValueCacheTest, GivesBackWhatWasKept) {
  ValueCache cache(kCacheBytes);
  EXPECT_FALSE(Read(cache, 1));
  const absl::optional<ValueCache::Found> found = cache.Find(IdOf(1), KeyOf(1));
  ASSERT_TRUE(found.has_value());
  EXPECT_EQ(found->value, ValueOf(1));
  EXPECT_EQ(found->origin.version, OriginOf(1).version);
  EXPECT_EQ(found->origin.expires_at_ms, OriginOf(1).expires_at_ms);
  EXPECT_EQ(found->origin.location, OriginOf(1).location);
  EXPECT_FALSE(cache.Find(IdOf(1), "another key").has_value());
  EXPECT_EQ(cache.stats().hit_count, 1u);
  EXPECT_EQ(cache.stats().miss_count, 1u);
  cache.Insert(IdOf(2), cache.LeaseFor(IdOf(2)), KeyOf(2), OriginOf(2), "");
  EXPECT_EQ(cache.Find(IdOf(2), KeyOf(2))->value, "");
}

TEST(ValueCacheTest, WhatIsForgottenIsGoneAndItsMemoryFree) {
  ValueCache cache(kCacheBytes);
  cache.Forget(IdOf(1));  // It keeps nothing yet.
  const auto read_all = [&cache] {
    for (uint64_t number = 0; number < 1000; ++number) Read(cache, number);
  };
  const auto forget_all = [&cache] {
    // In another order than they came.
    for (uint64_t i = 0; i < 1000; ++i) cache.Forget(IdOf(i * 7 % 1000));
  };
  read_all();
  forget_all();
  const uint64_t bytes = cache.stats().bytes;  // Of the slots, which stay.
  read_all();
  EXPECT_GE(cache.stats().bytes, bytes + 1000 * 300);
  for (uint64_t number = 0; number < 1000; ++number) EXPECT_TRUE(Has(cache, number));
  forget_all();
  EXPECT_EQ(cache.stats().bytes, bytes);
  for (uint64_t number = 0; number < 1000; ++number) EXPECT_FALSE(Has(cache, number));
}

// Its reader found the entry before it changed.
TEST(ValueCacheTest, WhatWasReadBeforeItsKeyWasForgottenIsNotKept) {
  for (const bool has_slots : {false, true}) {
    ValueCache cache(kCacheBytes);
    const auto insert = [&cache](ValueCache::Lease lease) {
      cache.Insert(IdOf(1), lease, KeyOf(1), OriginOf(1), ValueOf(1));
    };
    if (has_slots) {
      insert(cache.LeaseFor(IdOf(1)));
      cache.Forget(IdOf(1));
    }
    const ValueCache::Lease late = cache.LeaseFor(IdOf(1));
    cache.Forget(IdOf(1));
    const ValueCache::Lease good = cache.LeaseFor(IdOf(1));
    insert(late);
    EXPECT_FALSE(Has(cache, 1));
    insert(good);
    EXPECT_TRUE(Has(cache, 1));
  }
}

TEST(ValueCacheTest, WhatIsWrittenIsKeptWhileThereIsRoomOrItsKeyIsInUse) {
  ValueCache cache(kCacheBytes);
  Write(cache, 1);
  EXPECT_TRUE(Has(cache, 1));
  uint64_t next = 1'000'000;
  for (int i = 0; i < 30'000; ++i) Write(cache, next++);
  EXPECT_FALSE(Has(cache, next - 1));
  for (int i = 0; i < 3; ++i) Read(cache, 2);
  Write(cache, 2);
  EXPECT_TRUE(Has(cache, 2));
  // In the main queue: a scan passes it by.
  for (int i = 0; i < 30'000; ++i) Read(cache, next++);
  EXPECT_TRUE(Has(cache, 2));
  // What only the scan read is not in use.
  Write(cache, next - 1);
  EXPECT_FALSE(Has(cache, next - 1));
}

TEST(ValueCacheTest, StaysBelowItsBytesAndUsesThem) {
  ValueCache cache(kCacheBytes);
  EXPECT_EQ(cache.stats().bytes, 0u);
  base::Random rng(1);
  for (int i = 0; i < 50'000; ++i) {
    Read(cache, rng.Below(30'000));
    if (i % 1000 == 0) ASSERT_LE(cache.stats().bytes, kCacheBytes);
  }
  EXPECT_LE(cache.stats().bytes, kCacheBytes);
  EXPECT_GT(cache.stats().bytes, kCacheBytes * 9 / 10);
}

TEST(ValueCacheTest, ValuesAboveHalfOfAPartAreNotKept) {
  ValueCache cache(kCacheBytes);
  // Of a key of 3 bytes; 72 more are the item's and 8 the allocator's.
  const uint64_t largest = kCacheBytes / ValueCache::kPartCount / 2 - 3 - 72 - 8;
  const base::KeyId id = base::KeyIdOf("key");
  cache.Insert(id, cache.LeaseFor(id), "key", OriginOf(1), std::string(largest + 1, 'v'));
  EXPECT_FALSE(cache.Find(id, "key").has_value());
  cache.Insert(id, cache.LeaseFor(id), "key", OriginOf(1), std::string(largest, 'v'));
  EXPECT_TRUE(cache.Find(id, "key").has_value());
}

TEST(ValueCacheTest, ALargeValueEntersAFullCacheAtItsSecondRead) {
  ValueCache cache(kCacheBytes);
  for (uint64_t number = 0; number < 30'000; ++number) Read(cache, number);
  const std::string large(kCacheBytes / ValueCache::kPartCount / 3, 'v');
  const base::KeyId id = base::KeyIdOf("key");
  for (const bool is_kept : {false, true}) {
    cache.Insert(id, cache.LeaseFor(id), "key", OriginOf(1), large);
    EXPECT_EQ(cache.Find(id, "key").has_value(), is_kept);
  }
  EXPECT_LE(cache.stats().bytes, kCacheBytes);
}

TEST(ValueCacheTest, TinyAndSwitchedOffCachesKeepNothing) {
  for (const uint64_t bytes_max : {0, 1, 32, 1000, 20'000}) {
    ValueCache cache(bytes_max);
    EXPECT_EQ(cache.is_on(), bytes_max >= ValueCache::kPartCount);
    for (int i = 0; i < 100; ++i) EXPECT_FALSE(Read(cache, i % 3));
    EXPECT_EQ(cache.stats().bytes, 0u);
  }
}

// With one queue for all, or one ordered by last use, the scan leaves nothing of what is in use.
TEST(ValueCacheTest, AScanDoesNotPushOutWhatIsInUse) {
  ValueCache cache(kCacheBytes);
  constexpr uint64_t kInUse = 3000;  // About a quarter of the cache.
  for (int round = 0; round < 4; ++round) {
    for (uint64_t number = 0; number < kInUse; ++number) Read(cache, number);
  }
  for (uint64_t number = 0; number < 100'000; ++number) Read(cache, 1'000'000 + number);
  uint64_t kept_count = 0;
  for (uint64_t number = 0; number < kInUse; ++number) {
    kept_count += Has(cache, number) ? 1 : 0;
  }
  EXPECT_GT(kept_count, kInUse * 95 / 100);
}

TEST(ValueCacheTest, WhatComesBackSoonEntersTheMainQueue) {
  ValueCache cache(kCacheBytes);
  uint64_t next = 1'000'000;
  const auto scan = [&cache, &next](int count) {
    for (int i = 0; i < count; ++i) Read(cache, next++);
  };
  // Most of the cache is in the main queue, so that the small one passes a scan through.
  for (uint64_t number = 0; number < 8000 * 3; ++number) Read(cache, number / 3);
  scan(12'000);
  constexpr uint64_t kFirst = 500'000;
  constexpr uint64_t kCount = 300;
  for (uint64_t number = kFirst; number < kFirst + kCount; ++number) Read(cache, number);
  scan(4000);
  for (uint64_t number = kFirst; number < kFirst + kCount; ++number) {
    ASSERT_FALSE(Read(cache, number)) << "the scan was too short to push it out";
  }
  scan(4000);
  uint64_t kept_count = 0;
  for (uint64_t number = kFirst; number < kFirst + kCount; ++number) {
    kept_count += Has(cache, number) ? 1 : 0;
  }
  // A ghost may have lost its place to a later one.
  EXPECT_GT(kept_count, kCount / 2);
}

TEST(ValueCacheTest, ManyThreadsReadOnlyWhatWasInserted) {
  constexpr uint64_t kBytes = 1 << 20;
  ValueCache cache(kBytes);
  std::vector<std::thread> threads;
  for (uint64_t t = 0; t < 8; ++t) {
    threads.emplace_back([&cache, t] {
      base::Random rng(t + 1);
      // Read checks each value; keys overlap among threads, and evictions never cease.
      for (int i = 0; i < 20'000; ++i) {
        const uint64_t number = rng.Below(1 + rng.Below(8000));
        Read(cache, number);
        if (i % 16 == 0) cache.Forget(IdOf(number));
      }
      SLIP_CHECK(cache.stats().bytes <= kBytes);
    });
  }
  for (std::thread& thread : threads) thread.join();
  const ValueCacheStats stats = cache.stats();
  EXPECT_EQ(stats.hit_count + stats.miss_count, 8u * 20'000u);
  EXPECT_GT(stats.hit_count, 1000u);
}

}  // namespace
}  // namespace slipstream::storage
