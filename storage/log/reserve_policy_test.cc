#include "storage/log/reserve_policy.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/types/span.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/io/memory_file_system.h"
#include "storage/log/log.h"

namespace slipstream::storage {
namespace {

class ReservePolicyTest : public ::testing::Test {
 protected:
  // Syncs `count` frames, each of one value. Returns how many segments the log has begun for them.
  uint32_t WriteFrames(int count, size_t value_bytes) {
    const uint32_t first = log_.append_position().segment_number;
    const std::string value(value_bytes, 'v');
    for (; count > 0; --count) {
      PendingRecord record{.key = "key", .value = value};
      record.header.key_bytes = record.key.size();
      record.header.stored_bytes = value.size();
      EXPECT_OK(log_.EnsureRoom(record.bytes(), AppendPurpose::kWrite));
      EXPECT_OK(log_.TryAppend(absl::MakeSpan(&record, 1)));
      EXPECT_OK(log_.Flush(Log::Mode::kSync));
      EXPECT_OK(log_.Maintain());
    }
    return log_.append_position().segment_number - first;
  }

  void SetUp() override { ASSERT_OK(fs_.CreateDirectory("/d")); }

  MemoryFileSystem fs_;
  // A segment holds 2,047 short frames.
  Log log_{&fs_,
           "/d",
           {.node_id = 1,
            .segment_bytes = 8 << 20,
            .frame_bytes_target = 1 << 20,
            .unflushed_bytes_max = 1 << 20},
           base::Random(1),
           LogTail{}};
};

TEST_F(ReservePolicyTest, ShortFramesFillTheirSegment) { EXPECT_EQ(WriteFrames(1500, 10), 1); }

TEST_F(ReservePolicyTest, SoTheyDoAfterAShortBurst) {
  WriteFrames(280, 60 << 10);
  EXPECT_EQ(WriteFrames(1200, 10), 0);
}

TEST_F(ReservePolicyTest, ShortFramesLeaveTheSegmentsThatLongOnesHaveReserved) {
  WriteFrames(700, 60 << 10);
  EXPECT_GE(WriteFrames(1200, 10), 2);
  EXPECT_EQ(WriteFrames(600, 10), 0);
}

}  // namespace
}  // namespace slipstream::storage
