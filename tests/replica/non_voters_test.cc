// Non-voters do not hurt the voters, and keep their writes.

#include <cstddef>
#include <variant>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/replica/grown_fixture.h"

namespace slipstream::node {
namespace {

using gossip::Level;
using testing::HasSubstr;

class NonVotersTest : public GrownFixture {
 protected:
  void Reboot(size_t index, absl::Duration clock_offset = {}) {
    cluster_.Kill(index);
    cluster_.SetClock(index, clock_offset);
    Boot(index, {.join = {"node0"}, .is_non_voter = true});
  }
  absl::Status CheckClock(size_t index) {
    return cluster_.at(index).CheckClock(cluster_.NowOf(index));
  }
};

TEST_F(NonVotersTest, TheirClocksJudgeNobody) {
  Grow();
  for (int count = 0; count < 4; ++count) AddEdge();
  for (size_t edge = 3; edge < 7; ++edge) Reboot(edge, -absl::Minutes(30));
  Rest();
  for (size_t voter = 0; voter < 3; ++voter) EXPECT_OK(CheckClock(voter));
  EXPECT_THAT(CheckClock(3), HasReason(base::kReasonClockWrong));
}

TEST_F(NonVotersTest, OneThatBootsCutOffWithItsClockBehindTakesWrites) {
  const size_t edge = AddEdge();
  cluster_.Isolate(edge, true);
  Reboot(edge, absl::UnixEpoch() - cluster_.now());
  ASSERT_OK(CheckClock(edge));
  EXPECT_THAT(cluster_.ClockProblem(edge), HasSubstr("behind its last write"));
  cluster_.Put(edge, "first", "new");
  Rest();
  cluster_.Isolate(edge, false);
  Reboot(edge);
  Rest();
  EXPECT_EQ(Everywhere("first"), "new new");
}

TEST_F(NonVotersTest, OneThatNeverRunsForAGraceHoldsNoFloor) {
  const size_t edge = AddEdge();
  const base::Hlc deleted = cluster_.Delete(0, "first").versions[0].hlc;
  for (int life = 0; life < 10; ++life) {
    Reboot(edge);
    Pass(kGrace / 2);
  }
  EXPECT_GE(cluster_.at(0).engine().floor().hlc, deleted);
}

TEST_F(NonVotersTest, OneThatAnOperatorRemovesWhileItIsOffStaysOut) {
  const size_t edge = AddEdge();
  cluster_.Kill(edge);
  Rest();
  ASSERT_OK(Remove(0, {"name1"}));
  cluster_.SetLink(0, edge, false);  // It is behind NAT.
  Reboot(edge);
  Settle();
  EXPECT_EQ(MembersOf(0), "name0");
  EXPECT_THAT(cluster_.at(edge).CheckLevel(Level::kOne), HasReason(gossip::kReasonNotAMember));
  ASSERT_OK(cluster_.Change(0, {.endpoint = "node1", .wants_no_vote = true}));
  Settle();
  EXPECT_OK(PutAt(edge, "k", Level::kAll));
}

TEST_F(NonVotersTest, OneBehindNatThatOutlivesItsVotersIsTakenBackWithItsWritesByOneCommand) {
  const size_t edge = AddEdge();
  cluster_.Put(edge, "after the backup", "v");
  Collect(0);
  cluster_.Isolate(edge, true);
  cluster_.Put(edge, "while cut off", "v");
  BootFrom(0, nullptr);
  cluster_.Put(0, "restored", "v");
  BootNew({.join = {"node0"}});
  cluster_.Isolate(edge, true);
  Settle();
  for (const size_t voter : {0, 2}) cluster_.SetLink(edge, voter, true);
  Settle();
  ASSERT_EQ(MembersOf(0), "name0 name2");
  EXPECT_THAT(ProblemsOf(0), HasSubstr("slipctl member add node1 --non-voter"));
  ASSERT_OK(cluster_.Change(0, {.endpoint = "node1", .wants_no_vote = true}));
  Pass(absl::Seconds(30));
  for (const char* const key : {"after the backup", "while cut off", "restored"})
    EXPECT_EQ(Everywhere(key), "v v v") << key;
  Collect(0);
}

TEST_F(NonVotersTest, OneThatIsTakenBackLateMergesOnlyItsOwnWrites) {
  const size_t edge = AddEdge();
  cluster_.Put(edge, "of an earlier life", "v");
  Collect(0);
  Reboot(edge);
  cluster_.Isolate(edge, true);
  cluster_.Put(edge, "sale", "v");
  BootFrom(0, nullptr);
  BootNew({.join = {"node0"}});
  cluster_.Delete(0, "first");
  Settle();
  Collect(0);
  cluster_.Isolate(edge, false);
  Rest();
  ASSERT_OK(cluster_.Change(0, {.endpoint = "node1", .wants_no_vote = true}));
  Settle();
  EXPECT_EQ(Everywhere("sale"), "v v v");
  EXPECT_EQ(Everywhere("of an earlier life"), "v v v");
  EXPECT_EQ(Everywhere("first"), "- - -");
}

TEST_F(NonVotersTest, AnEmptyOneNeverSaysThatItBringsKeys) {
  size_t application_count = 0;
  cluster_.observer = [&](size_t from, size_t, const PeerRequest& request, PeerResponse&) {
    const auto* const exchange = std::get_if<ExchangeRootsRequest>(&request);
    if (from != 1 || exchange == nullptr || !exchange->application.has_value()) return;
    ++application_count;
    EXPECT_FALSE(exchange->application->brings_keys);
  };
  AddEdge();
  EXPECT_GT(application_count, 0);
}

TEST_F(NonVotersTest, OneThatLosesItsVotersInTheMiddleOfItsJoinIsTakenBack) {
  const size_t edge = BootNew({});
  cluster_.Put(edge, "before the join", "v");
  Collect(edge);  // Its join then costs it its floor and its marks.
  cluster_.observer = [&](size_t, size_t, const PeerRequest&, PeerResponse&) {
    if (EpochOf(edge).seats.size() == 2 && cluster_.at(edge).engine().floor().hlc == 0)
      cluster_.Isolate(edge, true);
  };
  Reboot(edge);
  Rest();
  cluster_.observer = nullptr;
  ASSERT_TRUE(EpochOf(edge).seats.back().may_merge);
  cluster_.Put(edge, "sale", "v");

  BootFrom(0, nullptr);
  cluster_.Put(0, "restored", "v");
  BootNew({.join = {"node0"}});
  Settle();
  Collect(0);
  cluster_.Isolate(edge, false);
  Rest();
  ASSERT_OK(cluster_.Change(0, {.endpoint = "node1", .wants_no_vote = true}));
  Settle();
  for (const char* const key : {"before the join", "sale", "restored"})
    EXPECT_EQ(Everywhere(key), "v v v") << key;
  Collect(0);
}

TEST_F(NonVotersTest, OneThatHasLostItsSeatAndThenItsVotersIsTakenBack) {
  const size_t edge = AddEdge();
  cluster_.Isolate(edge, true);
  cluster_.Put(edge, "sale", "v");
  Rest();
  ASSERT_OK(Remove(0, {"name1"}));
  cluster_.Isolate(edge, false);
  Settle();
  ASSERT_EQ(MembersOf(edge), "name0");

  cluster_.Isolate(edge, true);
  BootFrom(0, nullptr);
  BootNew({.join = {"node0"}});
  Settle();
  cluster_.Isolate(edge, false);
  Settle();
  ASSERT_EQ(MembersOf(0), "name0 name2");
  ASSERT_OK(cluster_.Change(0, {.endpoint = "node1", .wants_no_vote = true}));
  Settle();
  EXPECT_EQ(Everywhere("sale"), "v v v");
}

TEST_F(NonVotersTest, OneWhoseVotersAreRestoredElsewhereIsTakenBackAsTheRefusalAdvises) {
  const size_t edge = AddEdge();
  cluster_.Kill(0);
  cluster_.Put(edge, "sale", "v");
  const size_t voter = BootNew({});
  BootNew({.join = {"node2"}});
  Settle();
  const gossip::Order order{.endpoint = "node1", .wants_no_vote = true};
  EXPECT_THAT(cluster_.Change(voter, order).status().ToString(), HasSubstr("give it --join"));
  Boot(edge, {.join = {"node2"}, .is_non_voter = true});
  Settle();
  ASSERT_OK(cluster_.Change(voter, order));
  Settle();
  EXPECT_EQ(Everywhere("sale"), "v v v");
}

}  // namespace
}  // namespace slipstream::node
