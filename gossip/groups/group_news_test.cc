#include "gossip/groups/group_news.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

using absl::Seconds;
using testing::ElementsAre;
using testing::Field;

TEST(GroupNewsTest, AStandingThatComesBackGetsNoYounger) {
  GroupNews news;
  news.Take({{.node_id = 1, .sequence = 5, .age = Seconds(1)}}, Seconds(10));
  news.Take({{.node_id = 1, .sequence = 5}, {.node_id = 1, .sequence = 4}}, Seconds(12));
  EXPECT_THAT(news.List(Seconds(12)), ElementsAre(Field(&GroupStanding::age, Seconds(3))));
}

TEST(GroupNewsTest, ARestartedNodeReplacesItsEarlierProcess) {
  GroupNews news;
  news.Take({{.node_id = 1, .run = 1, .sequence = 900}}, Seconds(10));
  news.Take({{.node_id = 1, .run = 2, .sequence = 1}}, Seconds(12));
  news.Take({{.node_id = 1, .run = 1, .sequence = 901, .age = Seconds(3)}}, Seconds(13));
  EXPECT_THAT(news.List(Seconds(13)), ElementsAre(Field(&GroupStanding::run, 2)));
}

TEST(GroupNewsTest, KeepsTheOwnStandingAndTheLatestOthersThatFitAMessage) {
  GroupNews news;
  news.Post({.node_id = 1, .run = 1}, Seconds(1000));
  for (NodeId node = 1; node < 1000; ++node)
    news.Take({{.node_id = node, .run = 2, .age = Seconds(node)}}, Seconds(1000));
  const std::vector<GroupStanding> all = news.List(Seconds(1000));
  EXPECT_EQ(all.front().run, 1);
  EXPECT_EQ(all.back().node_id, all.size());
  EXPECT_LE(all.size(), kGroupStandingsMax);
  EXPECT_THAT(news.List(Seconds(1000) + GroupNews::kMemory), testing::IsEmpty());
}

}  // namespace
}  // namespace slipstream::gossip
