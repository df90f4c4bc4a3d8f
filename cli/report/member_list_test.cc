#include "cli/report/member_list.h"

#include <string>

#include "cli/terminal/json.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

v1::MembersResponse SomeMembers() {
  v1::MembersResponse members;
  v1::Member& self = *members.add_members();
  self.set_name("n1");
  self.set_endpoint("127.0.0.1:7401");
  self.set_node_id(1);
  self.set_self(true);
  self.set_reachable(true);
  self.set_last_seen_ms_ago(0);
  self.set_root(std::string(32, 'A'));
  self.set_key_count(7);
  v1::Member& down = *members.add_members();
  down.set_endpoint("127.0.0.1:7402");
  down.set_error("connection refused");
  return members;
}

TEST(MemberListTest, ShowsMembersWithALegendAndTotals) {
  EXPECT_EQ(MembersTable(SomeMembers()),
            "    NODE  ENDPOINT        KEYS  ROOT       SEEN\n"
            "U*  n1    127.0.0.1:7401     7  41414141…  now\n"
            "D   -     127.0.0.1:7402     -  -          never: connection refused\n"
            "\n"
            "1 of 2 members up\n"
            "U up, D down, * the node that answers; keys and root as last heard\n");
}

TEST(MemberListTest, KeepsTheShapeOfMembersForScripts) {
  EXPECT_EQ(Line(MembersJson(SomeMembers())),
            R"({"members":[{"name":"n1","endpoint":"127.0.0.1:7401","node_id":"0000000000000001",)"
            R"("self":true,"reachable":true,"last_seen_ms_ago":0,)"
            R"("root":"4141414141414141414141414141414141414141414141414141414141414141",)"
            R"("keys":7,"error":"","member_name":"","role":"","phase":""},)"
            R"({"name":"","endpoint":"127.0.0.1:7402",)"
            R"("node_id":"0000000000000000","self":false,"reachable":false,)"
            R"("last_seen_ms_ago":null,"root":"","keys":0,"error":"connection refused",)"
            R"("member_name":"","role":"","phase":""}],"epoch":null})"
            "\n");
}

TEST(MemberListTest, ShowsTheNameOfANewcomerAsText) {
  v1::MembersResponse members = SomeMembers();
  v1::Newcomer& newcomer = *members.add_newcomers();
  newcomer.set_name("n4\n");
  newcomer.set_endpoint("d:1");
  EXPECT_THAT(MembersTable(members), HasSubstr("\n\nn4\\n (d:1) calls this node"));
}

TEST(MemberListTest, ShowsWhoseTreeIsSettling) {
  v1::MembersResponse members = SomeMembers();
  members.mutable_members(0)->clear_root();
  EXPECT_THAT(MembersTable(members), HasSubstr("settling  now"));
}

v1::MembersResponse MembersOfAnEpoch() {
  v1::MembersResponse members = SomeMembers();
  members.mutable_epoch()->set_number(4);
  members.mutable_epoch()->set_voter_count(2);
  members.mutable_epoch()->set_ready_voter_count(1);
  members.mutable_members(0)->set_member_name("n1-2");
  members.mutable_members(0)->set_phase(v1::MEMBER_PHASE_READY);
  members.mutable_members(1)->set_member_name("n2");
  for (v1::Member& member : *members.mutable_members()) member.set_role(v1::MEMBER_ROLE_VOTER);
  return members;
}

TEST(MemberListTest, ShowsRolesUnderTheNamesOfTheEpoch) {
  EXPECT_EQ(RolesTable(MembersOfAnEpoch()),
            "NAME  ENDPOINT        ROLE   PHASE  KEYS  SEEN\n"
            "n1-2  127.0.0.1:7401  voter  ready     7  now\n"
            "n2    127.0.0.1:7402  voter  down      -  never: connection refused\n"
            "\n"
            "epoch 4 has 2 voters, 1 of them ready\n");
  const Json json = MembersJson(MembersOfAnEpoch());
  EXPECT_EQ(json["members"][0]["member_name"], "n1-2");
  EXPECT_EQ(json["members"][0]["role"], "voter");
  EXPECT_EQ(json["members"][0]["phase"], "ready");
  EXPECT_EQ(json["epoch"]["number"], 4);
}

TEST(MemberListTest, NamesTheLeaderIfThereIsOne) {
  v1::MembersResponse members = MembersOfAnEpoch();
  EXPECT_FALSE(MembersJson(members)["epoch"].contains("leader"));
  members.mutable_epoch()->set_leader("n1\n");
  EXPECT_THAT(RolesTable(members), EndsWith("; the leader is n1\\n\n"));
  EXPECT_EQ(MembersJson(members)["epoch"]["leader"], "n1\n");
}

TEST(MemberListTest, SaysWhyThereAreNoRoles) {
  v1::MembersResponse members = SomeMembers();
  EXPECT_THAT(RolesTable(members), HasSubstr("no epoch yet"));
  members.mutable_epoch()->set_number(3);
  members.mutable_epoch()->set_role(v1::MEMBER_ROLE_OUTSIDE);
  EXPECT_THAT(RolesTable(members), HasSubstr("is no member of epoch 3"));
}

}  // namespace
}  // namespace slipstream::cli
