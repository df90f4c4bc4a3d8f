#include "node/store/watcher.h"

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/types/optional.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gossip/marks/level.h"
#include "gossip/marks/majority_view.h"
#include "gossip/marks/token.h"
#include "gtest/gtest.h"
#include "node/testing/replica_cluster.h"
#include "storage/entry.h"
#include "storage/key_list.h"

namespace slipstream::node {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

class WatcherTest : public testing::Test {
 protected:
  WatcherTest() { cluster_.Run(absl::Seconds(2)); }

  Watcher Watch(size_t index, WatchOptions options = {}) {
    options.range = storage::RangeOfPrefix("w/");
    return Watcher(&cluster_.at(index).store(), std::move(options), [this] { ++wake_count_; });
  }

  // Reads until the watcher is current: "key=value", with one letter of the value, or "key
  // deleted".
  std::vector<std::string> Read(Watcher& watcher) {
    std::vector<std::string> events;
    while (true) {
      const WatchPage page = watcher.Next(cluster_.now()).value();
      if (page.starts_over) events.push_back("over");
      if (page.fell_behind) events.push_back("behind");
      for (const auto& record : page.records) {
        events.push_back(record->key +
                         (record->tombstone ? " deleted" : "=" + record->value.substr(0, 1)));
      }
      token_ = page.token;
      if (page.is_current) return events;
    }
  }

  ReplicaCluster cluster_{3};
  absl::optional<gossip::Token> token_;
  int wake_count_ = 0;
};

TEST_F(WatcherTest, GetsEachChangeOfItsRangeFromNowOn) {
  cluster_.Put(0, "w/old", "0");
  Watcher watcher = Watch(0);
  cluster_.Put(0, "elsewhere", "1");
  EXPECT_EQ(wake_count_, 0);
  cluster_.Put(0, "w/own", "1");
  cluster_.Put(1, "w/theirs", "2");
  cluster_.Delete(1, "w/theirs");
  cluster_.Step();
  EXPECT_EQ(wake_count_, 1);
  EXPECT_THAT(Read(watcher), ElementsAre("w/own=1", "w/theirs=2", "w/theirs deleted"));
}

TEST_F(WatcherTest, GoesOnAtAnotherNodeAfterRestarts) {
  {
    Watcher watcher = Watch(0);
    cluster_.Put(0, "w/seen", "1");
    cluster_.Put(0, "w/gone", "1");
    Read(watcher);
  }
  cluster_.Delete(0, "w/gone");
  cluster_.Put(1, "w/new", "1");
  cluster_.Put(1, "w/new", "2");
  cluster_.Put(1, "elsewhere", "2");
  cluster_.Run(absl::Seconds(2));
  cluster_.Kill(1);
  cluster_.Start(1);
  Watcher watcher = Watch(1, {.token = token_});
  EXPECT_THAT(Read(watcher), UnorderedElementsAre("w/gone deleted", "w/new=2"));
  Watcher again = Watch(1, {.token = token_});
  EXPECT_THAT(Read(again), IsEmpty());
}

TEST_F(WatcherTest, ThePresentStateIsNotFollowedByAnOlderOne) {
  cluster_.Put(0, "w/a", "1");
  Watcher watcher = Watch(0, {.gives_present = true});
  cluster_.Put(0, "w/b", "1");
  cluster_.Put(0, "w/b", "2");
  EXPECT_THAT(Read(watcher), ElementsAre("w/a=1", "w/b=2", "w/b=2"));
}

TEST_F(WatcherTest, ASlowOneFallsBehindAloneAndGetsTheLastState) {
  Watcher slow = Watch(0);
  Watcher quick = Watch(0);
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    cluster_.Put(0, "w/k", std::string(Feed::kQueueBytesMax / 20, letter));
    ASSERT_THAT(Read(quick), ElementsAre(std::string("w/k=") + letter));
  }
  EXPECT_THAT(Read(slow), ElementsAre("behind", "w/k=z"));
}

TEST_F(WatcherTest, TheTokenStandsStillWhileAKeyIsInQuarantine) {
  const base::Version version = cluster_.Put(0, "w/k", "to be damaged").versions[0];
  cluster_.Step();
  storage::MemoryFileSystem& disk = cluster_.disk(1);
  const std::vector<std::string> names = disk.ListDirectory("data").value();
  for (const std::string& name : names) {
    const size_t offset = disk.Contents("data/" + name).find("to be damaged");
    if (offset != std::string::npos) disk.FlipBit("data/" + name, offset, 0);
  }
  ASSERT_TRUE(absl::IsDataLoss(cluster_.at(1).Get("w/k", cluster_.now()).status()));
  Watcher watcher = Watch(1, {.token = gossip::Token()});
  EXPECT_THAT(Read(watcher), IsEmpty());
  EXPECT_FALSE(token_->Covers(version));
  cluster_.Run(absl::Seconds(5));
  EXPECT_THAT(Read(watcher), ElementsAre("w/k=t"));
  EXPECT_TRUE(token_->Covers(version));
}

TEST_F(WatcherTest, TheTokenNamesAWriteOfAnotherRangeOnlyWhenAMajorityHasIt) {
  Watcher watcher = Watch(0);
  Read(watcher);
  cluster_.Isolate(0, true);
  const base::Version version = cluster_.Put(0, "elsewhere", "1").versions[0];
  cluster_.Run(absl::Seconds(2));
  Read(watcher);
  EXPECT_TRUE(cluster_.at(1).Admits(*token_, gossip::Level::kOne));
  cluster_.Isolate(0, false);
  cluster_.Run(absl::Seconds(30));
  Read(watcher);
  EXPECT_TRUE(token_->Covers(version));
}

TEST_F(WatcherTest, ATokenIsOutOfReachOnlyIfNoReachableMemberHasIt) {
  cluster_.SetLink(0, 1, false);
  cluster_.interceptor = [](size_t from, size_t, const PeerRequest& request) {
    const bool fetches = from == 1 && std::holds_alternative<FetchRecordsRequest>(request);
    return fetches ? absl::make_optional<absl::StatusOr<PeerResponse>>(absl::UnavailableError(""))
                   : absl::nullopt;
  };
  const gossip::Token token = {cluster_.Put(0, "w/k", "1").versions[0]};
  EXPECT_FALSE(IsOutOfReach(cluster_.at(0).store(), token));
  EXPECT_TRUE(IsOutOfReach(cluster_.at(1).store(), token));
  cluster_.Run(absl::Seconds(2));
  ASSERT_FALSE(cluster_.at(1).Admits(token, gossip::Level::kOne));
  EXPECT_FALSE(IsOutOfReach(cluster_.at(1).store(), token));
}

class WatcherOfLostWriteTest : public WatcherTest {
 protected:
  // The watcher has seen "w/k=2", which no other node gets, and has missed a delete.
  WatcherOfLostWriteTest() {
    cluster_.Put(1, "w/k", "1");
    cluster_.Put(1, "w/gone", "1");
    cluster_.Delete(1, "w/long gone");
    cluster_.Run(absl::Seconds(2));
    cluster_.Isolate(0, true);
    Watcher watcher = Watch(0);
    Read(watcher);
    cluster_.Put(0, "w/k", "2");
    cluster_.Delete(1, "w/gone");
    EXPECT_THAT(Read(watcher), ElementsAre("w/k=2"));
    EXPECT_TRUE(IsOutOfReach(cluster_.at(1).store(), *token_));
  }
};

TEST_F(WatcherOfLostWriteTest, StartsOverWithTheLiveKeysAndTheDeletesSinceItsToken) {
  Watcher watcher = Watch(1, {.token = token_, .starts_over = true});
  EXPECT_THAT(Read(watcher), ElementsAre("over", "w/k=1", "w/gone deleted"));
  EXPECT_TRUE(cluster_.at(1).Admits(*token_, gossip::Level::kOne));
  cluster_.Isolate(0, false);
  cluster_.Run(absl::Seconds(30));
  Watcher back = Watch(0, {.token = token_});
  EXPECT_THAT(Read(back), ElementsAre("w/k=2"));
}

TEST_F(WatcherOfLostWriteTest, StartsOverAgainIfThatWasBrokenOff) {
  token_ = Watch(1, {.token = token_, .starts_over = true}).Next(cluster_.now()).value().token;
  EXPECT_TRUE(IsOfStartOver(*token_));
  cluster_.Isolate(0, false);
  cluster_.Run(absl::Seconds(30));
  EXPECT_FALSE(cluster_.at(0).Admits(*token_, gossip::Level::kOne));
  Watcher watcher = Watch(0, {.token = token_, .starts_over = true});
  EXPECT_THAT(Read(watcher), ElementsAre("over", "w/k=2", "w/gone deleted"));
}

TEST_F(WatcherTest, IsWokenAndToldWhenItsNodeLosesTheMajority) {
  Watcher watcher = Watch(0);
  Read(watcher);
  cluster_.Kill(2);
  cluster_.Run(absl::Seconds(10));
  EXPECT_FALSE(watcher.Next(cluster_.now()).value().has_news);
  cluster_.Kill(1);
  cluster_.Run(absl::Seconds(10));
  EXPECT_EQ(wake_count_, 1);
  const WatchPage page = watcher.Next(cluster_.now()).value();
  EXPECT_TRUE(page.has_news);
  EXPECT_TRUE(gossip::IsCutOff(*page.view));
  EXPECT_EQ(page.view->reachable_count, 1u);
  EXPECT_EQ(page.view->member_count, 3u);
}

TEST(ClusterViewTest, AMajorityOfFiveTakesTwoPeers) {
  constexpr base::ActorId kActor{7};
  gossip::MajorityView view{.member_count = 5, .marks = {{{30, kActor}}}};
  EXPECT_EQ(gossip::OnMajority(view, {{25, kActor}}), gossip::Token());
  view.marks.push_back({{10, kActor}});
  view.marks.push_back({{20, kActor}});
  EXPECT_EQ(gossip::OnMajority(view, {{25, kActor}}).Of(kActor), 20u);
  EXPECT_EQ(gossip::OnMajority(view, {{15, kActor}}).Of(kActor), 15u);
}

TEST_F(WatcherTest, GetsAStreamedCommit) {
  Watcher watcher = Watch(0);
  storage::WriteStream stream(&cluster_.at(0).engine());
  ASSERT_OK(cluster_.at(0).engine().Stream({{.key = "w/k", .value = "1"}}, stream));
  storage::Lsn lsn = 0;
  ASSERT_OK(cluster_.at(0).CommitStream({}, stream, cluster_.now(), &lsn));
  EXPECT_THAT(Read(watcher), ElementsAre("behind", "w/k=1"));
}

TEST(FeedTest, FindsExactlyTheRangesThatHoldAKey) {
  base::Random rng(1);
  const auto any_key = [&rng] { return std::string(1, static_cast<char>('a' + rng.Below(20))); };
  Feed feed;
  std::map<Feed::Id, storage::ListRange> ranges;
  for (int step = 0; step < 2000; ++step) {
    storage::ListRange added{.first = any_key()};
    if (!rng.OneIn(10)) added.end = any_key();
    ranges[feed.Subscribe(added, [] {})] = added;
    if (ranges.size() > 6) feed.Unsubscribe(ranges.extract(ranges.begin()).key());
    const std::string key = any_key();
    feed.Publish({.key = key}, [] { return true; });
    for (const auto& [id, range] : ranges)
      ASSERT_EQ(feed.Take(id)->size(), range.Contains(key) ? 1 : 0);
  }
}

}  // namespace
}  // namespace slipstream::node
