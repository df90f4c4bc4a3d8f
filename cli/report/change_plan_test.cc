#include "cli/report/change_plan.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

Plan::Seat SeatOf(int number, v1::MemberRole role = v1::MEMBER_ROLE_VOTER) {
  Plan::Seat seat;
  seat.set_name(absl::StrCat("n", number));
  seat.set_endpoint(absl::StrCat("host", number, ":7400"));
  seat.set_node_id(static_cast<uint64_t>(number));
  seat.set_role(role);
  seat.set_ready(role != v1::MEMBER_ROLE_JOINING);
  return seat;
}

// Ready voters n1, n2, ..., of which the first `after_count` stay.
Plan PlanOf(int before_count, int after_count) {
  Plan plan;
  for (int number = 1; number <= before_count; ++number) *plan.add_before() = SeatOf(number);
  for (int number = 1; number <= after_count; ++number) *plan.add_after() = SeatOf(number);
  plan.set_key_count(1204);
  plan.set_data_bytes(3 << 20);
  return plan;
}

TEST(ChangePlanTest, CountsAJoiningMemberAsAVoterAfterwards) {
  Plan plan = PlanOf(2, 2);
  *plan.add_after() = SeatOf(3, v1::MEMBER_ROLE_JOINING);
  EXPECT_EQ(PlanText(plan),
            "NAME  ENDPOINT    BEFORE  AFTER\n"
            "n1    host1:7400  voter   voter\n"
            "n2    host2:7400  voter   voter\n"
            "n3    host3:7400  -       voter\n"
            "\n"
            "n3 copies 1,204 keys (about 3 MiB), and then becomes a voter.\n"
            "Before: 2 voters; a quorum survives no failure.\n"
            "After:  3 voters; a quorum survives 1 failure.\n");
  EXPECT_EQ(PlanJson(plan)["failures_survived_before"], 0);
  EXPECT_EQ(PlanJson(plan)["failures_survived_after"], 1);
  EXPECT_EQ(PlanJson(plan)["after"][2].dump(),
            R"({"name":"n3","endpoint":"host3:7400","node_id":"0000000000000003",)"
            R"("role":"joining","ready":false})");
}

TEST(ChangePlanTest, DoesNotCountANonVoter) {
  Plan plan = PlanOf(3, 3);
  *plan.add_after() = SeatOf(4, v1::MEMBER_ROLE_NON_VOTER);
  EXPECT_THAT(PlanText(plan), AllOf(HasSubstr("n4 copies 1,204 keys (about 3 MiB).\n"),
                                    HasSubstr("After:  3 voters"), Not(HasSubstr("even"))));
}

TEST(ChangePlanTest, WarnsOfAnEvenNumberOfVoters) {
  EXPECT_THAT(PlanText(PlanOf(5, 4)),
              AllOf(HasSubstr("No keys move.\n"),
                    HasSubstr("An even number of voters: 4 survive no more failures than 3.\n")));
}

TEST(ChangePlanTest, SaysWhatIsLeftWhileAVoterIsNotReady) {
  Plan plan = PlanOf(5, 4);
  plan.mutable_before(1)->set_ready(false);
  EXPECT_THAT(PlanText(plan),
              AllOf(HasSubstr("voter, not ready"),
                    HasSubstr("5 voters; a quorum survives 2 failures, but 1 failure while n2"),
                    HasSubstr("4 voters; a quorum survives 1 failure, but no failure while n2")));
}

TEST(ChangePlanTest, AReplacementCopiesOnlyIntoAnotherDirectory) {
  Plan plan = PlanOf(3, 3);
  plan.mutable_before(2)->set_ready(false);
  plan.mutable_after(2)->set_endpoint("new:7400");
  EXPECT_THAT(PlanText(plan), AllOf(HasSubstr("No keys move."),
                                    HasSubstr("After:  3 voters; a quorum survives 1 failure.")));
  plan.mutable_after(2)->set_node_id(9);
  EXPECT_THAT(PlanText(plan), HasSubstr("n3 copies 1,204 keys"));
  EXPECT_TRUE(RemovedSeats(plan).empty());
}

TEST(ChangePlanTest, SaysWhatForceMayLose) {
  Plan plan = PlanOf(3, 1);
  plan.mutable_before(1)->set_ready(false);
  plan.mutable_before(2)->set_ready(false);
  EXPECT_THAT(PlanText(plan),
              AllOf(HasSubstr("but there is none while n2, n3"), Not(HasSubstr("lost"))));
  plan.set_forced(true);
  EXPECT_THAT(PlanText(plan), AllOf(HasSubstr("lost"), HasSubstr("survivor")));
}

TEST(ChangePlanTest, ForceIsAChangeEvenIfItsMemberHasLeftAlready) {
  Plan plan = PlanOf(1, 1);
  plan.set_forced(true);
  EXPECT_TRUE(ChangesAnything(plan));
  EXPECT_THAT(PlanText(plan), HasSubstr("removed before"));
}

TEST(ChangePlanTest, WarnsIfANewMemberMayDiscardKeys) {
  Plan plan = PlanOf(2, 2);
  *plan.add_after() = SeatOf(3, v1::MEMBER_ROLE_JOINING);
  plan.set_endangered_key_count(7);
  EXPECT_THAT(PlanText(plan), AllOf(HasSubstr("It has 7 keys"), HasSubstr("export")));
}

TEST(ChangePlanTest, ReadinessIsNoChange) {
  Plan plan = PlanOf(3, 3);
  plan.mutable_after(0)->set_ready(false);
  EXPECT_FALSE(ChangesAnything(plan));
  plan.mutable_after(0)->set_role(v1::MEMBER_ROLE_NON_VOTER);
  EXPECT_TRUE(ChangesAnything(plan));
  EXPECT_TRUE(ChangesAnything(PlanOf(3, 2)));
}

}  // namespace
}  // namespace slipstream::cli
