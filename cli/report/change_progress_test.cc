#include "cli/report/change_progress.h"

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using ::testing::HasSubstr;
using State = ChangeProgress::State;

// The change leads to epoch 5 with n1, n2 and n3. As n1 sees it, they are ready voters there.
class ChangeProgressTest : public ::testing::Test {
 protected:
  ChangeProgressTest() {
    plan_.set_epoch(5);
    epoch().set_number(5);
    epoch().set_voter_count(3);
    epoch().set_ready_voter_count(3);
    for (uint64_t number = 1; number <= 3; ++number) {
      Plan::Seat& seat = *plan_.add_after();
      seat.set_name(absl::StrCat("n", number));
      seat.set_endpoint(absl::StrCat("host", number, ":7400"));
      seat.set_node_id(number);
      seat.set_role(v1::MEMBER_ROLE_VOTER);
      *plan_.add_before() = seat;
      v1::Member& member = *members_.add_members();
      member.set_member_name(seat.name());
      member.set_node_id(number);
      member.set_reachable(true);
      member.set_role(v1::MEMBER_ROLE_VOTER);
      member.set_phase(v1::MEMBER_PHASE_READY);
      member.set_key_count(100);
    }
  }

  ChangeProgress Judge() const { return JudgeChange(request_, plan_, members_); }
  v1::EpochStatus& epoch() { return *members_.mutable_epoch(); }
  v1::Member& third() { return *members_.mutable_members(2); }

  void AddThird() {
    request_.mutable_add()->set_endpoint("host3:7400");
    plan_.mutable_before()->RemoveLast();
    plan_.mutable_after(2)->set_role(v1::MEMBER_ROLE_JOINING);
  }

  void RemoveFourth() {
    request_.mutable_remove()->add_members("n4");
    plan_.add_before()->set_name("n4");
  }

  v1::ChangeMembersRequest request_;
  Plan plan_;
  v1::MembersResponse members_;
};

TEST_F(ChangeProgressTest, AnAddedMemberFillsAndThenVotes) {
  AddThird();
  third().set_role(v1::MEMBER_ROLE_JOINING);
  third().set_phase(v1::MEMBER_PHASE_TRANSFERRING);
  third().set_key_count(40);
  EXPECT_EQ(Judge().state, State::kUnderWay);
  EXPECT_EQ(Judge().key_count, 40u);
  EXPECT_EQ(Judge().key_count_total, 100u);
  third().set_phase(v1::MEMBER_PHASE_READY);
  EXPECT_EQ(Judge().state, State::kUnderWay);
  third().set_role(v1::MEMBER_ROLE_VOTER);
  EXPECT_EQ(Judge().state, State::kDone);
  EXPECT_EQ(Judge().text, "epoch 5 has 3 voters; n3 is ready as a voter");
}

TEST_F(ChangeProgressTest, WaitsForAMemberThatWasAddedBefore) {
  request_.mutable_add()->set_endpoint("host3:7400");
  third().set_reachable(false);
  third().clear_phase();
  third().set_error("connection refused");
  EXPECT_EQ(Judge().state, State::kUnderWay);
  EXPECT_EQ(Judge().text, "n3 does not answer (connection refused)");
}

TEST_F(ChangeProgressTest, WaitsForAReplacementByItsName) {
  request_.mutable_replace()->set_endpoint("alias:7400");
  plan_.mutable_before(2)->set_node_id(9);
  third().set_phase(v1::MEMBER_PHASE_RECOVERING);
  EXPECT_THAT(Judge().text, HasSubstr("n3 is recovering"));
  third().set_phase(v1::MEMBER_PHASE_READY);
  EXPECT_EQ(Judge().state, State::kDone);
}

TEST_F(ChangeProgressTest, DoesNotWaitForWhoWasRemovedMeanwhile) {
  AddThird();
  third().set_role(v1::MEMBER_ROLE_OUTSIDE);
  EXPECT_EQ(Judge().state, State::kUndone);
  // In the epoch before, it is no member yet.
  epoch().set_number(4);
  EXPECT_EQ(Judge().state, State::kUnderWay);
}

TEST_F(ChangeProgressTest, ARemovalTakesAReadyMajorityOfTheNewEpoch) {
  RemoveFourth();
  epoch().set_ready_voter_count(1);
  EXPECT_EQ(Judge().state, State::kUnderWay);
  epoch().set_ready_voter_count(2);
  EXPECT_EQ(Judge().state, State::kDone);
  EXPECT_EQ(Judge().text, "epoch 5 has 3 voters, 2 of them ready; n4 may be switched off now");
  epoch().set_number(4);
  EXPECT_EQ(Judge().state, State::kUnderWay);
}

TEST_F(ChangeProgressTest, BelievesOnlyANewMember) {
  RemoveFourth();
  epoch().set_role(v1::MEMBER_ROLE_OUTSIDE);
  EXPECT_EQ(Judge().state, State::kUnknown);
  epoch().set_role(v1::MEMBER_ROLE_VOTER);
  members_.mutable_members(0)->set_node_id(4);
  EXPECT_EQ(Judge().state, State::kUnknown);
  members_.Clear();
  EXPECT_EQ(Judge().state, State::kUnknown);
}

}  // namespace
}  // namespace slipstream::cli
