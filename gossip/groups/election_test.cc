#include "gossip/groups/election.h"

#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

constexpr absl::Duration kSilence = absl::Seconds(3);
constexpr absl::Duration kTestBeat = absl::Milliseconds(250);
constexpr base::Version kTheirs{100, base::ActorId{7}};
constexpr base::Version kOurs{200, base::ActorId{8}};

// The node has the id 5, and one mate.
class ElectionTest : public testing::Test {
 protected:
  GroupStanding& mate() { return outlook_.mates[0]; }
  const GroupStanding& own() const { return election_.standing(); }
  Door door() const { return election_.DoorAt(now_); }
  void Advance() { election_.Advance(outlook_, now_); }

  // The mate keeps its age unless `is_silent_`.
  void Pass(absl::Duration time) {
    for (const absl::Duration end = now_ + time; now_ < end;) {
      now_ += kTestBeat;
      if (is_silent_) mate().age += kTestBeat;
      Advance();
    }
  }

  void BecomeActive() {
    Pass(kSilence);
    ASSERT_EQ(door(), Door::kOpen);
  }

  void Promise() { mate().promise = {.run = own().run, .term = own().term}; }

  Ledger ledger_;
  absl::Duration now_;
  Election election_{{.node_id = 5, .run = 50, .down_after = kSilence}, &ledger_, now_};
  Election::Outlook outlook_{
      .ability = Ability::kFull,
      .mates = {{.node_id = 9, .run = 90, .down_after = kSilence, .ability = Ability::kFull}},
      .has_heard_all = true};
  bool is_silent_ = false;
};

TEST_F(ElectionTest, AStandbyTakesOverAfterTheSilenceWithAGreaterTerm) {
  mate().role = GroupRole::kActive;
  mate().term = 40;
  Pass(10 * kSilence);
  is_silent_ = true;
  Pass(kSilence - kTestBeat);
  EXPECT_EQ(door(), Door::kShut);
  EXPECT_EQ(election_.next_deadline(), now_ + kTestBeat);
  Pass(kTestBeat);
  EXPECT_EQ(door(), Door::kOpen);
  EXPECT_GT(own().term, 40);
}

TEST_F(ElectionTest, AnAblerStandbyGoesFirstWhateverItsId) {
  outlook_.ability = Ability::kImpaired;
  Pass(kSilence + kTestBeat);
  EXPECT_FALSE(own().is_active());
  Pass(kSilence / 2);
  EXPECT_TRUE(own().is_active());
}

TEST_F(ElectionTest, TheSilenceCountsOnlyWhileTheNodeIsAble) {
  mate().role = GroupRole::kActive;
  is_silent_ = true;
  outlook_.ability = Ability::kNone;
  Pass(10 * kSilence);
  EXPECT_EQ(door(), Door::kShut);
  outlook_.ability = Ability::kFull;
  Pass(kSilence - kTestBeat);
  EXPECT_EQ(door(), Door::kHolding);
  Pass(kTestBeat);
  EXPECT_EQ(door(), Door::kOpen);
}

TEST_F(ElectionTest, ANodeThatSendsClientsAwayNeverTakesOver) {
  outlook_ = {.ability = Ability::kNone, .has_heard_all = true};
  Pass(10 * kSilence);
  EXPECT_FALSE(own().is_active());
}

TEST_F(ElectionTest, AGroupOfOneWaitsOnlyUntilAllMembersHaveAnswered) {
  outlook_ = {.ability = Ability::kFull};
  Advance();
  EXPECT_EQ(door(), Door::kHolding);
  outlook_.has_heard_all = true;
  Advance();
  EXPECT_EQ(election_.DoorAt(now_ + absl::Hours(1)), Door::kOpen);
}

TEST_F(ElectionTest, ASuccessorIsNamedOnlyWhenItHasPromisedTheLastWrite) {
  BecomeActive();
  const uint64_t reign = own().reign;
  election_.Leave();
  Advance();
  EXPECT_EQ(door(), Door::kHolding);
  Promise();
  ASSERT_TRUE(election_.Acknowledge(reign, kOurs, now_));
  Advance();
  EXPECT_EQ(own().successor, 0);
  EXPECT_TRUE(own().owed.Covers(kOurs));
  Promise();
  Advance();
  EXPECT_EQ(own().successor, mate().node_id);
  EXPECT_FALSE(election_.Acknowledge(reign, kOurs, now_));
  mate().role = GroupRole::kActive;
  Advance();
  EXPECT_EQ(door(), Door::kShut);
}

TEST_F(ElectionTest, AHandoverWaitsASecondForTurnsThatAreUnderWay) {
  BecomeActive();
  outlook_.turn_count = 1;
  election_.Ask({.reign = own().reign}, now_);
  Promise();
  Pass(Election::kLastTurnsTimeMax);
  EXPECT_TRUE(own().is_active());
  Pass(kTestBeat);
  EXPECT_EQ(own().successor, mate().node_id);
}

TEST_F(ElectionTest, AnImpairedNodeServesOnIfTheWritesDoNotArrive) {
  BecomeActive();
  outlook_.ability = Ability::kImpaired;
  Pass(Election::kHoldTimeMax);
  EXPECT_EQ(door(), Door::kHolding);
  Pass(Election::kHoldPause);
  EXPECT_EQ(door(), Door::kOpen);
  Pass(kTestBeat);
  EXPECT_EQ(door(), Door::kHolding);
}

TEST_F(ElectionTest, ANodeThatCannotWriteGivesUpIfTheWritesDoNotArrive) {
  BecomeActive();
  outlook_.ability = Ability::kReadOnly;
  Pass(Election::kHoldTimeMax + kTestBeat);
  EXPECT_EQ(door(), Door::kShut);
}

TEST_F(ElectionTest, NobodyHandsOverToAStandbyWithTheSameTrouble) {
  BecomeActive();
  outlook_.ability = mate().ability = Ability::kImpaired;
  Pass(kTestBeat);
  EXPECT_EQ(door(), Door::kOpen);
}

TEST_F(ElectionTest, AStandbyPromisesWhatItHasAndTakesOverWhenItIsNamed) {
  mate().role = GroupRole::kHandingOver;
  mate().owed = {kTheirs};
  mate().term = 3;
  Advance();
  EXPECT_EQ(own().promise, GroupStanding::Promise());
  EXPECT_EQ(door(), Door::kHolding);
  ledger_.Raise(kTheirs);
  Advance();
  mate().role = GroupRole::kStandby;
  mate().successor = own().node_id;
  Advance();
  EXPECT_EQ(door(), Door::kOpen);
}

TEST_F(ElectionTest, ANameThatComesAfterAFreezeIsVoid) {
  mate().role = GroupRole::kHandingOver;
  Advance();
  now_ += kSilence;
  mate().role = GroupRole::kStandby;
  mate().successor = own().node_id;
  Advance();
  EXPECT_FALSE(own().is_active());
}

TEST_F(ElectionTest, ANodeThatHasStoodStillAcknowledgesNothingEvenBeforeItsNextStep) {
  BecomeActive();
  now_ += kSilence;
  EXPECT_EQ(door(), Door::kHolding);
  EXPECT_FALSE(election_.Acknowledge(own().reign, kOurs, now_));
  Advance();
  EXPECT_EQ(door(), Door::kHolding);
}

TEST_F(ElectionTest, OfTwoActiveNodesThatWithMoreWritesStaysAndTellsOfIt) {
  BecomeActive();
  Pass(absl::Seconds(20));
  for (int count = 0; count < 2; ++count)
    ASSERT_TRUE(election_.Acknowledge(own().reign, kOurs, now_));
  mate().role = GroupRole::kActive;
  mate().active_for = absl::Seconds(7);
  mate().term = own().reign + 1;
  Advance();
  EXPECT_EQ(door(), Door::kOpen);
  EXPECT_EQ(election_.rivalry()->duration, absl::Seconds(7));
  mate().term += 2;
  Advance();
  EXPECT_EQ(door(), Door::kShut);
  EXPECT_EQ(election_.rivalry()->count, 1);
}

}  // namespace
}  // namespace slipstream::gossip
