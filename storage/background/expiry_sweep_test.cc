#include "storage/background/expiry_sweep.h"

#include <cstddef>
#include <cstdint>
#include <map>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/entry.h"
#include "storage/format/record.h"
#include "storage/location.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;

constexpr uint32_t kValueBytes = 100;

// A KeyDir of numbered keys.
class ExpirySweepTest : public ::testing::Test {
 protected:
  LocatedEntry& Add(uint16_t number, uint64_t expires_at_ms, uint32_t segment_number = 1) {
    base::KeyId key_id;
    key_id.bytes[0] = static_cast<uint8_t>(number >> 8);
    key_id.bytes[1] = static_cast<uint8_t>(number);
    return entries_[key_id] = {.entry = {.key_id = key_id,
                                         .expires_at_ms = expires_at_ms,
                                         .record_bytes = kRecordHeaderBytes + kValueBytes},
                               .location = {.segment_number = segment_number}};
  }

  absl::StatusOr<bool> Step() {
    return sweep_.Step(
        [this](const base::KeyId& first, uint64_t,
               absl::FunctionRef<void(const LocatedEntry&)> visit) -> absl::StatusOr<MortalLook> {
          if (!status_.ok()) return status_;
          const auto next = entries_.lower_bound(first);
          if (next == entries_.end()) return MortalLook();
          ++visited_count_;
          visit(next->second);
          return MortalLook{.next = base::Successor(next->first), .cost = 1};
        });
  }

  // Returns how many entries a sweep has looked at; 0 if none was due.
  size_t Sweep() {
    visited_count_ = 0;
    for (;;) {
      const absl::StatusOr<bool> more = Step();
      EXPECT_OK(more.status());
      if (!more.ok() || !*more) return visited_count_;
    }
  }

  ExpirySweep sweep_;
  std::map<base::KeyId, LocatedEntry> entries_;
  absl::Status status_;
  size_t visited_count_ = 0;
};

TEST_F(ExpirySweepTest, FindsWhatMayBeDroppedBySegment) {
  Add(1, 10);
  Add(2, 11, 2);
  Add(3, 11, 2);
  Add(4, 12, 2);
  Add(5, 0, 2);
  Add(6, 10, 2).entry.tombstone = true;
  Add(7, 10, 2).entry.value_dropped = true;
  Add(8, 10, 2).damaged = true;
  Add(9, 10, 2).entry.value_digest = base::DigestOfValue("");
  EXPECT_EQ(Sweep(), 0u) << "nothing may be dropped yet";
  sweep_.AllowDropping(11);
  EXPECT_EQ(Sweep(), entries_.size());
  EXPECT_EQ(sweep_.expired_bytes(1), kValueBytes);
  EXPECT_EQ(sweep_.expired_bytes(2), 2 * kValueBytes);
  EXPECT_EQ(sweep_.expired_bytes(3), 0u);
  size_t count = 0;
  for (const auto& [key_id, located] : entries_) count += sweep_.may_drop(located.entry) ? 1 : 0;
  EXPECT_EQ(count, 4u) << "the damaged one is compaction's to tell";
}

TEST_F(ExpirySweepTest, SweepsOnlyIfSomethingNewMayBeFound) {
  Add(1, 100);
  Add(2, 0);
  sweep_.AllowDropping(50);
  EXPECT_EQ(Sweep(), 2u) << "what the store has is not known at first";
  EXPECT_EQ(Sweep(), 0u);
  sweep_.AllowDropping(99);
  EXPECT_EQ(Sweep(), 0u) << "nothing expires before 100";
  Add(3, 70);
  sweep_.NoteWritten(70);
  EXPECT_EQ(Sweep(), 3u);
  Add(4, 60);
  sweep_.NoteWritten(60);
  EXPECT_EQ(Sweep(), 0u) << "one sweep for each time that is allowed";
  sweep_.AllowDropping(98);
  EXPECT_EQ(Sweep(), 4u) << "what it has counted may no longer be dropped";
  sweep_.AllowDropping(100);
  EXPECT_EQ(Sweep(), 4u);
  EXPECT_EQ(sweep_.expired_bytes(1), 3 * kValueBytes);
}

TEST_F(ExpirySweepTest, ALongSweepGoesOnWhereItWasAndCountsOnceItIsWhole) {
  constexpr uint16_t kCount = 5000;
  for (uint16_t number = 0; number < kCount; ++number) Add(number, 1);
  sweep_.AllowDropping(1);
  ASSERT_OK_AND_ASSIGN(bool more, Step());
  EXPECT_TRUE(more);
  EXPECT_LT(visited_count_, kCount / 2);
  EXPECT_EQ(sweep_.expired_bytes(1), 0u);
  status_ = absl::UnavailableError("the runs cannot be read now");
  EXPECT_THAT(Step(), StatusIs(absl::StatusCode::kUnavailable));
  status_ = absl::OkStatus();
  // Written behind the sweep, it is for the next one.
  sweep_.NoteWritten(2);
  int step_count = 1;
  for (; more; ++step_count) {
    ASSERT_OK_AND_ASSIGN(more, Step());
  }
  EXPECT_EQ(visited_count_, kCount);
  EXPECT_EQ(sweep_.expired_bytes(1), kCount * kValueBytes);
  // That one leaves time for other work.
  sweep_.AllowDropping(2);
  for (int i = 0; i < 2 * step_count; ++i) EXPECT_EQ(Sweep(), 0u);
  for (int i = 0; i < 2 * step_count && Sweep() == 0; ++i) {
  }
  EXPECT_EQ(visited_count_, kCount);
}

}  // namespace
}  // namespace slipstream::storage
