#include "gossip/marks/window.h"

#include <cstdint>

#include "absl/time/time.h"
#include "base/version.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

base::Hlc At(int64_t milliseconds) {
  return base::HlcFromTime(absl::FromUnixSeconds(1'700'000'000) + absl::Milliseconds(milliseconds));
}

// The leader of five voters; the others are 1 to 4.
class WindowTest : public testing::Test {
 protected:
  WindowTest() {
    window_.OnNewEpoch(5);
    window_.SetTerm(/*term=*/2, /*begin=*/At(0));
  }
  void Confirm(NodeId voter, absl::Duration took = absl::ZeroDuration()) {
    window_.OnConfirmed(voter, window_.DueFrom(voter).value(), took);
    if (const auto due = window_.DueFromLeader()) window_.OnConfirmedByLeader(*due);
  }

  Window window_;
};

TEST_F(WindowTest, APollTakesAMajorityThatWasAskedAfterItBegan) {
  const uint64_t first = window_.NextPoll();
  Confirm(1);
  EXPECT_FALSE(window_.IsOver(first));
  const uint64_t second = window_.NextPoll();
  Confirm(2);
  EXPECT_TRUE(window_.IsOver(first));
  EXPECT_FALSE(window_.IsOver(second));
  Confirm(3);
  EXPECT_TRUE(window_.IsOver(second));
  EXPECT_FALSE(window_.DueFrom(4).has_value());
}

TEST_F(WindowTest, AMajorityIsOfOneEpoch) {
  const uint64_t poll = window_.NextPoll();
  Confirm(1);
  window_.OnNewEpoch(5);
  Confirm(2);
  EXPECT_FALSE(window_.IsOver(poll));
}

TEST_F(WindowTest, TheEndMovesWhenHalfOfTheWindowIsUsed) {
  window_.KeepAheadOf(At(-5000));
  Confirm(1);
  EXPECT_EQ(window_.lead().end, 0);
  Confirm(2);
  EXPECT_EQ(window_.lead().end, At(1000));
  window_.KeepAheadOf(At(500));
  EXPECT_FALSE(window_.DueFrom(1).has_value());
  window_.KeepAheadOf(At(501));
  EXPECT_EQ(window_.DueFrom(1).value().end, At(1501));
}

TEST_F(WindowTest, SlowVotersGetALongerWindow) {
  window_.KeepAheadOf(At(0));
  Confirm(1, absl::Seconds(2));
  Confirm(2, absl::Seconds(2));
  window_.KeepAheadOf(At(2000));
  EXPECT_EQ(window_.DueFrom(1).value().end, At(10'000));
}

TEST_F(WindowTest, AnEndThatAWrongClockHasAskedForIsForgotten) {
  window_.KeepAheadOf(At(3'600'000));
  window_.KeepAheadOf(At(0));
  EXPECT_EQ(window_.DueFrom(1).value().end, At(1000));
}

}  // namespace
}  // namespace slipstream::gossip
