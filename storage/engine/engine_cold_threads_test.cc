// Entries that leave memory while others read, write and walk: under several threads (run with
// --config=tsan as well), and at the worst moments by plan.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"
#include "storage/options.h"
#include "storage/precondition.h"
#include "storage/testing/hooked_file_system.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;
using testing::AllEntries;
using testing::ColdOptions;
using testing::HookedFileSystem;
using testing::kDirectory;
using testing::Noon;

std::string KeyOf(size_t number) { return absl::StrCat("key", number); }

const base::KeyRange kAllKeys = base::RangeOf(base::KeyPrefix{});

uint64_t NumberIn(const absl::StatusOr<ReadResult>& read) {
  SLIP_CHECK_OK(read.status());
  uint64_t number = 0;
  SLIP_CHECK(!read->found || absl::SimpleAtoi(read->value, &number));
  return number;
}

// Expects a visit to see, in order, every key whose least HLC is not 0, and none with a lesser one.
void CheckVisit(Engine& engine, const std::map<base::KeyId, base::Hlc>& least_hlcs) {
  size_t missing_count = 0;
  for (const auto& [key_id, hlc] : least_hlcs) missing_count += hlc != 0 ? 1 : 0;
  absl::optional<base::KeyId> last;
  SLIP_CHECK_OK(engine.VisitEntries(kAllKeys, [&](const Entry& entry) {
    SLIP_CHECK(!last.has_value() || *last < entry.key_id);
    last = entry.key_id;
    const base::Hlc least_hlc = least_hlcs.at(entry.key_id);
    SLIP_CHECK(entry.version.hlc >= least_hlc);
    if (least_hlc != 0) --missing_count;
    return true;
  }));
  SLIP_CHECK(missing_count == 0);
}

// One writer of ever greater numbers; whoever reads or walks must see, of each key, no less than
// what was acknowledged before and no more than what was begun.
TEST(EngineColdThreadsTest, WhatWasAcknowledgedIsSeenWhereverItIs) {
  constexpr size_t kKeyCount = 200;
  constexpr uint64_t kCheckpointCount = 60;
  constexpr uint64_t kVisitCount = 60;
  MemoryFileSystem fs;
  base::Random rng(1);
  Options options = ColdOptions();
  options.value_cache_bytes = 0;
  ASSERT_OK_AND_ASSIGN(const std::unique_ptr<Engine> engine,
                       Engine::Open(&fs, kDirectory, options, &rng, nullptr));
  std::array<std::atomic<uint64_t>, kKeyCount> begun = {};
  std::array<std::atomic<uint64_t>, kKeyCount> written = {};
  std::array<std::atomic<base::Hlc>, kKeyCount> written_hlc = {};
  std::atomic<bool> done{false};
  std::atomic<uint64_t> visit_count{0};
  // However the threads are scheduled, enough happens beside each other.
  const auto is_enough = [&] {
    return engine->stats().checkpoint_count >= kCheckpointCount && visit_count >= kVisitCount;
  };
  std::thread writer([&] {
    base::Random draw(2);
    for (uint64_t number = 1; number % 100 != 0 || !is_enough(); ++number) {
      const size_t index = draw.Below(kKeyCount);
      const std::string key = KeyOf(index);
      const std::string value = absl::StrCat(number);
      begun[index] = number;
      const absl::StatusOr<WriteResult> result =
          engine->Write({{.key = key, .value = value}}, Atomicity::kEach, Noon());
      SLIP_CHECK_OK(result.status());
      written_hlc[index] = result->versions[0].hlc;
      written[index] = number;
    }
    done = true;
  });
  std::thread reader([&] {
    base::Random draw(3);
    for (uint64_t turn = 0; !done; ++turn) {
      const size_t index = draw.Below(kKeyCount);
      const uint64_t least = written[index];
      const uint64_t number = NumberIn(engine->Get(KeyOf(index), Noon()));
      SLIP_CHECK(number >= least);
      SLIP_CHECK(number <= begun[index]);
      if (turn % 50 != 0) continue;
      std::map<base::KeyId, base::Hlc> least_hlcs;
      for (size_t i = 0; i < kKeyCount; ++i) least_hlcs[base::KeyIdOf(KeyOf(i))] = written_hlc[i];
      CheckVisit(*engine, least_hlcs);
      ++visit_count;
    }
  });
  std::thread maintainer([&] {
    while (!done) SLIP_CHECK_OK(engine->Maintain().status());
  });
  writer.join();
  reader.join();
  maintainer.join();
  EXPECT_GT(engine->stats().evicted_count, kKeyCount);
  for (size_t i = 0; i < kKeyCount; ++i) {
    EXPECT_EQ(NumberIn(engine->Get(KeyOf(i), Noon())), written[i]);
  }
}

// A store whose keys are all in a run and out of memory.
class ColdMomentTest : public ::testing::Test {
 protected:
  void SetUp() override {
    Open(ColdOptions());
    for (size_t i = 0; i < 300; ++i) Put(KeyOf(i), "1");
    Settle();
  }

  void Open(Options options) {
    options.value_cache_bytes = 0;
    options.compression = Compression::kNone;  // Or what fills the log would not.
    engine_.reset();
    ASSERT_OK_AND_ASSIGN(engine_, Engine::Open(&fs_, kDirectory, options, &rng_, nullptr));
  }

  void Put(absl::string_view key, absl::string_view value) {
    ASSERT_OK(engine_->Write({{.key = key, .value = value}}, Atomicity::kEach, Noon()));
  }

  // Steps until there is nothing to do, with a checkpoint before.
  void Checkpoint() {
    // As many bytes as a checkpoint follows.
    for (int i = 0; i < 40; ++i) Put("filler", std::string(900, static_cast<char>(i)));
    for (bool more = true; more;) {
      ASSERT_OK_AND_ASSIGN(more, engine_->Maintain());
    }
  }

  // Makes everything leave memory.
  void Settle() {
    Checkpoint();
    ASSERT_EQ(engine_->stats().live_key_count, 0u);
  }

  std::function<void()> within_next_read_;  // Called once, when a read of a run has got its bytes.
  HookedFileSystem fs_{[this](size_t) {
    if (within_next_read_ != nullptr) std::exchange(within_next_read_, nullptr)();
  }};
  base::Random rng_{1};
  std::unique_ptr<Engine> engine_;
};

TEST_F(ColdMomentTest, WhatAReadTookFromAnOldRunDoesNotHideTheNewOne) {
  within_next_read_ = [this] {
    Put(KeyOf(5), "2");
    Settle();
  };
  // The put came in the middle: either is a right answer.
  EXPECT_GE(NumberIn(engine_->Get(KeyOf(5), Noon())), 1u);
  ASSERT_TRUE(within_next_read_ == nullptr);
  EXPECT_EQ(NumberIn(engine_->Get(KeyOf(5), Noon())), 2u);
}

TEST_F(ColdMomentTest, ALoadGivesUpWhenTheRunsChange) {
  ASSERT_OK(engine_->Close());
  Options roomy = ColdOptions();
  roomy.memory_limit_bytes = 0;
  Open(roomy);
  ASSERT_TRUE(engine_->LoadEntries({base::KeyIdOf(KeyOf(4))}));
  within_next_read_ = [this] {
    Put(KeyOf(5), "2");
    Checkpoint();
  };
  EXPECT_FALSE(engine_->LoadEntries({base::KeyIdOf(KeyOf(5))}));
  ASSERT_TRUE(within_next_read_ == nullptr);
  EXPECT_EQ(NumberIn(engine_->Get(KeyOf(5), Noon())), 2u);
}

TEST_F(ColdMomentTest, WhatABatchTookFromAnOldRunDoesNotHideTheNewOne) {
  const std::string first = KeyOf(5);
  const std::string second = KeyOf(6);
  within_next_read_ = [this, &first] {
    Put(first, "2");
    Settle();
  };
  ASSERT_OK(engine_->Transact({{.kind = Precondition::Kind::kPresent, .key = first},
                               {.kind = Precondition::Kind::kPresent, .key = second}},
                              {{.key = second, .value = "3"}}, Noon()));
  ASSERT_TRUE(within_next_read_ == nullptr);
  EXPECT_EQ(NumberIn(engine_->Get(first, Noon())), 2u);
}

TEST_F(ColdMomentTest, AVisitSeesWhatLeavesMemoryMeanwhile) {
  // In memory alone when the visit looks at the runs, in a run alone when it looks at memory.
  constexpr size_t kWarmCount = 20;
  const size_t count = AllEntries(*engine_).size();
  for (size_t i = 0; i < kWarmCount; ++i) Put(absl::StrCat("warm", i), "1");
  within_next_read_ = [this] { Settle(); };
  EXPECT_EQ(AllEntries(*engine_).size(), count + kWarmCount);
  ASSERT_TRUE(within_next_read_ == nullptr);
}

TEST_F(ColdMomentTest, AConditionIsHeldAgainstTheNewestEntry) {
  const std::string key = KeyOf(6);
  ASSERT_OK_AND_ASSIGN(const ReadResult before, engine_->Get(key, Noon()));
  Settle();
  within_next_read_ = [this, &key] {
    Put(key, "2");
    Settle();
  };
  const Precondition unchanged{
      .kind = Precondition::Kind::kVersion, .key = key, .version = before.version};
  EXPECT_THAT(engine_->Transact({unchanged}, {{.key = key, .value = "3"}}, Noon()),
              StatusIs(absl::StatusCode::kAborted));
  ASSERT_TRUE(within_next_read_ == nullptr);
  EXPECT_EQ(NumberIn(engine_->Get(key, Noon())), 2u);
}

TEST_F(ColdMomentTest, WhatWasAbsentMayHaveComeAndLeftMemoryBeforeTheLock) {
  // The first key is found to be nowhere; while the second is looked for, it comes and goes.
  within_next_read_ = [this] {
    Put("fresh", "1");
    Settle();
  };
  EXPECT_THAT(engine_->Transact({{.kind = Precondition::Kind::kAbsent, .key = "fresh"},
                                 {.kind = Precondition::Kind::kPresent, .key = KeyOf(5)}},
                                {{.key = "fresh", .value = "2"}}, Noon()),
              StatusIs(absl::StatusCode::kAborted));
  ASSERT_TRUE(within_next_read_ == nullptr);
  EXPECT_EQ(NumberIn(engine_->Get("fresh", Noon())), 1u);
}

}  // namespace
}  // namespace slipstream::storage
