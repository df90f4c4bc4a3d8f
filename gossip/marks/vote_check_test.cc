#include "gossip/marks/vote_check.h"

#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

// n1, n2 and n3, which vote and reach each other.
std::vector<NamedHeartbeat> Healthy(uint64_t epoch = 1) {
  std::vector<NamedHeartbeat> members;
  for (uint64_t id = 1; id <= 3; ++id) {
    Heartbeat heartbeat{
        .node_id = id, .actor = base::ActorId{id}, .votes = true, .member_count = 3};
    heartbeat.progress = {.epoch = epoch, .is_ready = epoch != 0};
    for (uint64_t other = 1; other <= 3; ++other) {
      if (other == id) continue;
      heartbeat.others.push_back(
          {.node_id = other, .actor = base::ActorId{other}, .is_reachable = true});
    }
    members.push_back({.name = absl::StrCat("n", id), .heartbeat = heartbeat});
  }
  return members;
}

TEST(VoteCheckTest, FindsNothingAmongHealthyMembersOrAlone) {
  EXPECT_EQ(WhyNotAllCount(Healthy()), "");
  EXPECT_EQ(WhyNotAllCount({NamedHeartbeat{.name = "alone"}}), "");
}

TEST(VoteCheckTest, SparesNoVoterWhileAnotherCannotVoteOrLead) {
  std::vector<NamedHeartbeat> members = Healthy();
  EpochProgress& second = members[1].heartbeat.progress;
  second.disk = DiskState::kSlow;
  EXPECT_EQ(WhyNotAllCount(members), "");
  second.disk = DiskState::kFull;
  EXPECT_EQ(WhyNotAllCount(members),
            "the majority can spare no voter while the disk of n2 is full; give it room");
  second.disk = DiskState::kSound;
  second.troubles.has_wrong_clock = true;
  EXPECT_NE(WhyNotAllCount(members), "");
}

TEST(VoteCheckTest, ReliesOnNoVoterThatIsNearlyFullUnlessMostAre) {
  std::vector<NamedHeartbeat> members = Healthy();
  members[1].heartbeat.progress.troubles.is_disk_nearly_full = true;
  EXPECT_EQ(WhyNotAllCount(members),
            "the majority can spare no voter while the disk of n2 is nearly full; give it room");
  members[0].heartbeat.progress.troubles.is_disk_nearly_full = true;
  EXPECT_EQ(WhyNotAllCount(members), "");
  members[2].heartbeat.progress.troubles.has_wrong_clock = true;
  EXPECT_NE(WhyNotAllCount(members), "");
}

TEST(VoteCheckTest, KeepsTheOnlyVoterThatCanLeadBesideTwoTroubles) {
  std::vector<NamedHeartbeat> members = Healthy();
  members[0].heartbeat.progress.disk = DiskState::kFull;
  members[1].heartbeat.progress.troubles.has_wrong_clock = true;
  EXPECT_NE(WhyNotAllCount(members), "");
}

TEST(VoteCheckTest, LetsAVoterRestartIfNoMajorityWorksAnyway) {
  std::vector<NamedHeartbeat> members = Healthy();
  for (NamedHeartbeat& member : members) member.heartbeat.progress.disk = DiskState::kFull;
  EXPECT_EQ(WhyNotAllCount(members), "");
}

TEST(VoteCheckTest, NamesWhoDoesNotVote) {
  std::vector<NamedHeartbeat> members = Healthy(/*epoch=*/0);
  EXPECT_EQ(WhyNotAllCount(members), "n1 has no epoch yet");
  members[2].heartbeat.votes = false;
  EXPECT_EQ(WhyNotAllCount(members), "n3 has yet to catch up with every member");
}

TEST(VoteCheckTest, NamesAnOldCopyThatOnlyAPeerHasNoticed) {
  std::vector<NamedHeartbeat> members = Healthy();
  members[0].heartbeat.others[0].is_rolled_back = true;
  EXPECT_EQ(WhyNotAllCount(members), "n2 has yet to catch up");
}

TEST(VoteCheckTest, DoesNotTakeAnEarlierLifeForReached) {
  std::vector<NamedHeartbeat> members = Healthy();
  members[1].heartbeat.others[1].actor = base::ActorId{33};
  EXPECT_EQ(WhyNotAllCount(members), "n2 does not reach n3");
}

TEST(VoteCheckTest, NamesWhoHasOtherMembers) {
  std::vector<NamedHeartbeat> members = Healthy(/*epoch=*/0);
  members[1].heartbeat.member_count = 2;
  EXPECT_EQ(WhyNotAllCount(members), "n2 has 2 members, not 3; give all the same --peers");
}

}  // namespace
}  // namespace slipstream::gossip
