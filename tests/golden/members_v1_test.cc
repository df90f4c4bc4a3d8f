// The file `members` of format 1. A node that cannot read its own has lost its epoch and its
// promises, so the file in members_v1 never changes.

#include <fstream>
#include <iterator>
#include <string>

#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/contact.h"
#include "gossip/marks/token.h"
#include "gossip/members/epoch.h"
#include "gtest/gtest.h"
#include "node/files/members_file.h"

namespace slipstream::node {
namespace {

using base::ActorId;
using gossip::MemberRole;

std::string GoldenBytes() {
  std::ifstream file("tests/golden/members_v1/members", std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

MembersFile GoldenContents() {
  const gossip::Seat voter{128, "n1", "one:7400", 0x11, ActorId{0xa1}, MemberRole::kVoter};
  const gossip::Seat edge{129, "n2", "@n2", 0x22, ActorId{0xa2}, MemberRole::kNonVoter};
  const gossip::Seat joining{640, "n3", "three:7400", 0x33, ActorId{0xa3}, MemberRole::kJoining};
  return {
      .actor = ActorId{0xa1},
      .lsn = 4096,
      .is_merging = true,
      .ready_in = 3,
      .stable = 9000,
      .confirmed = 9500,
      .deletes = {{8000, ActorId{0xa2}}, {7000, gossip::kEveryActor}},
      .epoch = {.cluster_id = 0xc2,
                .number = 4,
                .seats = {voter, edge},
                .earlier = {voter},
                .forced_from = 0xc1,
                .is_forced = true},
      .promise = {.promised = {6, ActorId{0xa2}},
                  .accepted_in = {5, ActorId{0xa1}},
                  .accepted = {.cluster_id = 0xc2,
                               .number = 5,
                               .seats = {voter, edge, joining},
                               .earlier = {voter},
                               .forced_from = 0xc1}},
      .aliases = {{.endpoint = "relay:7400", .seat = 129, .was_listed = true},
                  {.endpoint = "first:7400", .seat = 128}},
  };
}

TEST(MembersV1Test, IsRead) {
  EXPECT_THAT(DecodeMembersFile(GoldenBytes()), base::testing::IsOkAndHolds(GoldenContents()));
}

TEST(MembersV1Test, IsWrittenByteForByte) {
  EXPECT_EQ(EncodeMembersFile(GoldenContents()), GoldenBytes());
}

}  // namespace
}  // namespace slipstream::node
