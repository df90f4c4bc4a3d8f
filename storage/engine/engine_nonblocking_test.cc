// Writes under Nonblocking: they leave the disk alone, and the store stays as sound as with others.

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/io/memory_file_system.h"
#include "storage/io/nonblocking.h"
#include "storage/precondition.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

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
