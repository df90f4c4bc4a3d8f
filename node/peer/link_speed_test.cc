#include "node/peer/link_speed.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using absl::Seconds;

TEST(LinkSpeedTest, ALateExchangeMakesItSlowButGivesNoCallMoreTime) {
  LinkSpeed speed;
  EXPECT_FALSE(speed.IsSlow(Seconds(0)));
  speed.NoteLateExchange(Seconds(2));
  EXPECT_TRUE(speed.IsSlow(Seconds(3)));
  EXPECT_EQ(speed.BulkTimeout(Seconds(5), Seconds(3)), Seconds(5));
}

TEST(LinkSpeedTest, GossipGetsMoreTimeOnlyIfThePeerWasThereWhileRecordsWereLate) {
  LinkSpeed speed;
  speed.NoteAnsweredExchange(Seconds(1));
  speed.NoteTimeout(Seconds(5), Seconds(6));
  EXPECT_EQ(speed.ExchangeTimeout(Seconds(2), Seconds(6)), Seconds(2));
  speed.NoteAnsweredExchange(Seconds(25));
  speed.NoteTimeout(Seconds(20), Seconds(26));
  EXPECT_EQ(speed.ExchangeTimeout(Seconds(2), Seconds(26)), LinkSpeed::kPatience);
  speed.NoteLateExchange(absl::Hours(1));
  EXPECT_EQ(speed.ExchangeTimeout(Seconds(2), absl::Hours(1)), Seconds(2));
}

TEST(LinkSpeedTest, CallsThatRunOutTogetherCountOnceAndTheTimeIsBounded) {
  LinkSpeed speed;
  for (int call = 0; call < 16; ++call) speed.NoteTimeout(Seconds(5), Seconds(5));
  EXPECT_EQ(speed.BulkTimeout(Seconds(5), Seconds(5)), Seconds(20));
  for (int call = 0; call < 16; ++call)
    speed.NoteTimeout(speed.BulkTimeout(Seconds(5), Seconds(6)), Seconds(6));
  EXPECT_EQ(speed.BulkTimeout(Seconds(5), Seconds(6)), LinkSpeed::kTimeoutMax);
}

TEST(LinkSpeedTest, ItStaysSlowWhileAnswersAreLateAndThenForgets) {
  LinkSpeed speed;
  speed.NoteTimeout(Seconds(20), Seconds(0));
  speed.NoteLateAnswer(Seconds(30), Seconds(30));
  EXPECT_EQ(speed.BulkTimeout(Seconds(5), LinkSpeed::kMemory + Seconds(29)), Seconds(80));
  const absl::Duration later = LinkSpeed::kMemory + Seconds(30);
  EXPECT_EQ(speed.BulkTimeout(Seconds(5), later), Seconds(5));
  speed.NoteTimeout(Seconds(5), later);
  EXPECT_EQ(speed.BulkTimeout(Seconds(5), later), Seconds(20));
}

}  // namespace
}  // namespace slipstream::node
