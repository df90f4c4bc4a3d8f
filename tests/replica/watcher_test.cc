#include "node/store/watcher.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gossip/marks/level.h"
#include "gossip/marks/majority_view.h"
#include "gossip/marks/token.h"
#include "gtest/gtest.h"
#include "node/store/expiry_schedule.h"
#include "node/store/expiry_watch.h"
#include "node/testing/replica_cluster.h"
#include "storage/entry.h"
#include "storage/key_list.h"

namespace slipstream::node {
namespace {

using absl::Seconds;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

// So that a read finds damage.
ReplicaOptions WithoutValueCache() {
  ReplicaOptions options = ReplicaCluster::DefaultOptions();
  options.storage.value_cache_bytes = 0;
  return options;
}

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

  ReplicaCluster cluster_{3, WithoutValueCache()};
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

constexpr absl::Duration kPrompt = absl::Milliseconds(100);
constexpr size_t kKeyBytesMax = ExpirySchedule::kBytesPerKey + 8;

// Watchers that ask for expiry, each with a client that keeps a map from the events.
class ExpiryWatchTest : public testing::Test {
 protected:
  explicit ExpiryWatchTest(absl::Duration grace = absl::Hours(1))
      : cluster_(3, OptionsWith(grace)), expiry_{.grace = grace} {
    cluster_.Run(Seconds(2));
  }

  static ReplicaOptions OptionsWith(absl::Duration grace) {
    ReplicaOptions options = WithoutValueCache();
    options.expired_grace = grace;
    return options;
  }

  base::Version Put(const std::string& key, absl::Duration ttl, size_t index = 0) {
    const auto expires_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(cluster_.now() + ttl));
    return cluster_.Write(index, {{.key = key, .value = "v", .expires_at_ms = expires_at_ms}})
        .versions[0];
  }

  void Watch(size_t index, WatchOptions options = {}) {
    options.range = storage::RangeOfPrefix("w/");
    options.expiry = expiry_;
    watcher_.emplace(&cluster_.at(index).store(), std::move(options), [] {});
    versions_.clear();
  }
  void Resume(size_t index) { Watch(index, {.token = token_}); }

  // The clock of the watched node.
  absl::Time Now() const { return cluster_.now() + skew_; }

  // Takes one page. Returns whether the next one is due at once.
  bool Turn(std::vector<std::string>& events) {
    const WatchPage page = watcher_->Next(Now()).value();
    if (page.fell_behind) events.push_back("behind");
    for (const auto& record : page.records) {
      EXPECT_LE(std::exchange(versions_[record->key], record->version), record->version);
      if (storage::IsHidden(*record, Now())) {
        keys_.erase(record->key);
        events.push_back(record->key + (record->tombstone ? " deleted" : " expired"));
      } else {
        keys_.insert(record->key);
        events.push_back(record->key);
      }
    }
    token_ = page.token;
    next_turn_ = page.next_turn;
    bytes_most_ = std::max(bytes_most_, watcher_->expiry_bytes());
    return !page.is_current || page.next_turn <= Now();
  }
  std::vector<std::string> Read() {
    std::vector<std::string> events;
    while (Turn(events)) continue;
    return events;
  }
  std::vector<std::string> ReadAfter(absl::Duration duration) {
    cluster_.Run(duration);
    return Read();
  }

  std::string ReasonOfResuming(size_t index) {
    return base::ReasonOf(
        CheckAge(cluster_.at(index).store(), {.token = token_, .expiry = expiry_}, Now()));
  }

  ReplicaCluster cluster_;
  ExpiryOptions expiry_;
  absl::Duration skew_;
  absl::optional<Watcher> watcher_;
  std::set<std::string> keys_;
  std::map<std::string, base::Version> versions_;  // Of this call.
  absl::optional<gossip::Token> token_;
  absl::Time next_turn_;
  size_t bytes_most_ = 0;
};

TEST_F(ExpiryWatchTest, TellsOnceAndOnTimeOfKeysFromBeforeAndAfterItsStart) {
  Put("w/long expired", Seconds(1));
  const base::Version version = Put("w/old", Seconds(5));
  Put("elsewhere", Seconds(3));
  const absl::Time expiry = cluster_.now() + Seconds(5);
  cluster_.Run(Seconds(2));
  Watch(1);
  EXPECT_THAT(Read(), IsEmpty());
  Put("w/new", Seconds(10));
  EXPECT_THAT(ReadAfter(expiry - Now() - absl::Milliseconds(1)), ElementsAre("w/new"));
  EXPECT_GE(next_turn_, expiry);
  EXPECT_LE(next_turn_, expiry + kPrompt);
  EXPECT_THAT(ReadAfter(absl::Milliseconds(1)), ElementsAre("w/old expired"));
  EXPECT_EQ(versions_["w/old"], version);
  EXPECT_THAT(ReadAfter(Seconds(10)), ElementsAre("w/new expired"));
  EXPECT_EQ(next_turn_, absl::InfiniteFuture());
  EXPECT_EQ(watcher_->expiry_bytes(), 0);
}

TEST_F(ExpiryWatchTest, AKeyThatChangesInTimeDoesNotExpireThoughTheClientReadsLate) {
  for (const char* key : {"w/renewed", "w/deleted", "w/kept"}) Put(key, Seconds(5));
  Watch(0, {.gives_present = true});
  Read();
  Put("w/renewed", Seconds(20));
  cluster_.Delete(0, "w/deleted");
  cluster_.Put(0, "w/kept", "for ever");
  EXPECT_THAT(ReadAfter(Seconds(10)), ElementsAre("w/renewed", "w/deleted deleted", "w/kept"));
  EXPECT_THAT(ReadAfter(Seconds(10)), ElementsAre("w/renewed expired"));
}

TEST_F(ExpiryWatchTest, AWatcherThatFallsBehindHearsOfExpiryAndOfNoneThatWasPrevented) {
  Put("w/gone", Seconds(5));
  Put("w/renewed", Seconds(5));
  Watch(0);
  Read();
  Put("w/renewed", Seconds(20));
  for (int i = 0; i < 21; ++i) cluster_.Put(0, "w/big", std::string(Feed::kQueueBytesMax / 20, 0));
  EXPECT_THAT(ReadAfter(Seconds(10)),
              UnorderedElementsAre("behind", "w/big", "w/renewed", "w/gone expired"));
}

TEST_F(ExpiryWatchTest, GoesOnAtAnotherNodeWithWhatHasExpiredSinceItsToken) {
  Watch(0);
  Put("w/told", Seconds(1));
  Put("w/missed", Seconds(5));
  Put("w/later", Seconds(20));
  ReadAfter(Seconds(2));
  cluster_.Run(Seconds(10));
  EXPECT_FALSE(IsOutOfReach(cluster_.at(1).store(), *token_));
  Resume(1);
  EXPECT_THAT(Read(), ElementsAre("w/missed expired"));
  EXPECT_THAT(ReadAfter(Seconds(10)), ElementsAre("w/later expired"));
}

TEST_F(ExpiryWatchTest, TokensPassBetweenWatchesThatAskAndThoseThatDoNot) {
  Put("w/k", Seconds(5));
  Watch(0);
  Read();
  Watcher plain(&cluster_.at(0).store(), {.token = token_}, [] {});
  cluster_.Run(Seconds(10));
  for (int turn = 0; turn < 3; ++turn) {
    const WatchPage page = plain.Next(Now()).value();
    EXPECT_THAT(page.records, IsEmpty());
    EXPECT_EQ(page.next_turn, absl::InfiniteFuture());
    token_ = page.token;
  }
  EXPECT_TRUE(cluster_.at(1).Admits(*token_, gossip::Level::kOne));
  Resume(1);
  EXPECT_THAT(Read(), ElementsAre("w/k expired"));
}

TEST_F(ExpiryWatchTest, AKeyThatASlowerClockShowsAgainExpiresAgain) {
  skew_ = Seconds(30);
  Watch(0);
  Read();
  skew_ = absl::ZeroDuration();
  Put("w/k", Seconds(5));
  cluster_.Step();
  Resume(1);
  EXPECT_THAT(Read(), ElementsAre("w/k"));
  cluster_.Run(Seconds(10));
  Resume(2);
  EXPECT_THAT(Read(), ElementsAre("w/k expired"));
}

TEST_F(ExpiryWatchTest, AClockThatIsSetBackByMuchMakesTheWatchStartOver) {
  Put("w/k", absl::Minutes(10));
  Watch(0, {.gives_present = true});
  Read();
  skew_ = absl::Minutes(20);
  EXPECT_THAT(Read(), ElementsAre("w/k expired"));
  skew_ -= expiry_.clock_skew_max;
  EXPECT_THAT(Read(), IsEmpty());
  skew_ = absl::ZeroDuration();
  EXPECT_EQ(base::ReasonOf(watcher_->Next(Now()).status()), gossip::kReasonTokenTooOld);
  EXPECT_EQ(ReasonOfResuming(0), gossip::kReasonTokenTooOld);
  Watch(0, {.token = token_, .starts_over = true});
  EXPECT_THAT(Read(), ElementsAre("w/k"));
  EXPECT_EQ(ReasonOfResuming(0), "");
}

TEST_F(ExpiryWatchTest, AKeyInQuarantineIsToldOfByTheNextNode) {
  const auto expires_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(Now() + Seconds(5)));
  cluster_.Write(0, {{.key = "w/k", .value = "to be damaged", .expires_at_ms = expires_at_ms}});
  cluster_.Run(Seconds(2));
  cluster_.Isolate(1, true);
  storage::MemoryFileSystem& disk = cluster_.disk(1);
  const std::vector<std::string> names = disk.ListDirectory("data").value();
  for (const std::string& name : names) {
    const size_t offset = disk.Contents("data/" + name).find("to be damaged");
    if (offset != std::string::npos) disk.FlipBit("data/" + name, offset, 0);
  }
  ASSERT_TRUE(absl::IsDataLoss(cluster_.at(1).Get("w/k", Now()).status()));
  Watch(1);
  Read();
  EXPECT_THAT(ReadAfter(Seconds(10)), IsEmpty());
  Resume(0);
  EXPECT_THAT(Read(), ElementsAre("w/k expired"));
}

TEST_F(ExpiryWatchTest, MoreKeysThanItKeepsExpireOnceEachAndOnTime) {
  constexpr size_t kSeconds = 10;
  constexpr size_t kKeysPerSecond = 30;
  expiry_.schedule_bytes_max = 50 * kKeyBytesMax;
  for (size_t i = 0; i < kSeconds * kKeysPerSecond; ++i) {
    Put(absl::StrCat("w/", i), Seconds(1 + i % kSeconds));
  }
  Watch(0, {.gives_present = true});
  Read();
  for (size_t left = kSeconds; left-- > 0;) {
    EXPECT_LE(next_turn_, Now() + Seconds(1) + kPrompt);
    EXPECT_EQ(ReadAfter(Seconds(1)).size(), kKeysPerSecond);
    EXPECT_EQ(keys_.size(), left * kKeysPerSecond);
  }
  EXPECT_LE(bytes_most_, expiry_.schedule_bytes_max);
}

TEST_F(ExpiryWatchTest, KeysThatExpireAtOneMomentComeInPagesAndSurviveABreak) {
  constexpr size_t kKeyCount = 1200;
  const std::string padding(4000, 'k');
  for (size_t i = 0; i < kKeyCount; ++i) Put(absl::StrCat("w/", i, padding), Seconds(5));
  Watch(0, {.gives_present = true});
  Read();
  cluster_.Run(Seconds(5));
  std::vector<std::string> events;
  EXPECT_TRUE(Turn(events));
  EXPECT_THAT(events.size(), testing::AllOf(testing::Gt(0), testing::Lt((2 << 20) / 4000)));
  expiry_.schedule_bytes_max = 2 << 20;
  Resume(1);
  EXPECT_EQ(Read().size(), kKeyCount);
  EXPECT_EQ(keys_.size(), 0);
}

TEST_F(ExpiryWatchTest, TheClientEndsWithTheLiveKeysWhateverHappens) {
  constexpr uint64_t kKeyCount = 40;
  expiry_.schedule_bytes_max = kKeyCount / 4 * kKeyBytesMax;
  base::Random rng(1);
  Watch(0, {.gives_present = true});
  Read();
  for (int round = 0; round < 60; ++round) {
    for (int step = 0; step < 30; ++step) {
      const std::string key = absl::StrCat("w/", rng.Below(kKeyCount));
      const size_t index = rng.Below(3);
      if (rng.OneIn(8)) {
        rng.OneIn(2) ? cluster_.Delete(index, key) : cluster_.Put(index, key, "for ever");
      } else {
        Put(key, absl::Milliseconds(1 + rng.Below(4000)), index);
      }
      cluster_.Run(absl::Milliseconds(1 + rng.Below(100)));
      std::vector<std::string> events;
      if (rng.OneIn(3)) Turn(events);
      if (rng.OneIn(10)) {
        skew_ = -absl::Milliseconds(rng.Below(2000));
        Resume(rng.Below(3));
      }
    }
    skew_ = absl::ZeroDuration();
    Read();
    std::set<std::string> live;
    for (uint64_t number = 0; number < kKeyCount; ++number) {
      const std::string key = absl::StrCat("w/", number);
      if (cluster_.Get(0, key).has_value()) live.insert(key);
    }
    ASSERT_EQ(keys_, live) << "round " << round;
  }
}

class ExpiryWatchOfShortGraceTest : public ExpiryWatchTest {
 protected:
  static constexpr absl::Duration kGrace = Seconds(8);
  ExpiryWatchOfShortGraceTest() : ExpiryWatchTest(kGrace) {}
};

TEST_F(ExpiryWatchOfShortGraceTest, ATokenIsGoodForOneGrace) {
  Put("w/k", Seconds(1));
  Watch(0);
  Read();
  cluster_.Run(kGrace);
  EXPECT_EQ(ReasonOfResuming(1), "");
  cluster_.Run(absl::Milliseconds(1));
  EXPECT_EQ(ReasonOfResuming(1), gossip::kReasonTokenTooOld);
}

TEST_F(ExpiryWatchOfShortGraceTest, AKeyThatWasCollectedUnheardEndsTheWatch) {
  Put("w/k", Seconds(1));
  Watch(0);
  Read();
  cluster_.Run(5 * kGrace);
  ASSERT_EQ(cluster_.at(1).store().VersionOf(base::KeyIdOf("w/k")), base::Version());
  // So the floor alone says that the key is forgotten.
  expiry_.grace = absl::Hours(1);
  Resume(1);
  absl::StatusOr<WatchPage> page = WatchPage();
  while (page.ok() && !page->is_current) page = watcher_->Next(Now());
  EXPECT_EQ(base::ReasonOf(page.status()), gossip::kReasonTokenTooOld);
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
