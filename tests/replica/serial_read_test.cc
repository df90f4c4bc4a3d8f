// What a read at level SERIAL sees, and when it writes.
#include <cstddef>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/key_id.h"
#include "gtest/gtest.h"
#include "node/messages/peer_answer.h"
#include "node/service/command_run.h"
#include "tests/replica/serial_fixture.h"

namespace slipstream::node {
namespace {

class SerialReadTest : public SerialFixture {
 protected:
  using SerialFixture::SerialFixture;

  // From now on `node` gets records only by the fetches and write-backs of reads.
  void KeepBehind(size_t node) {
    cluster_.interceptor =
        [node](size_t from, size_t to,
               const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
      const auto* const push = std::get_if<PushRecordsRequest>(&request);
      const bool brings = push != nullptr
                              ? to == node && push->stretch.through != 0
                              : from == node && std::holds_alternative<ListChangesRequest>(request);
      if (brings) return absl::AbortedError("not now");
      return absl::nullopt;
    };
  }

  // Whether the read of a key that never existed leaves a tombstone.
  bool Rewrites(size_t at) {
    return Call(at, Get(absl::StrCat("missing", ++miss_count_))).value().version.hlc != 0;
  }

  // Kills `leader` after it has written `command` to its own disk alone.
  void KillAfter(size_t leader, const Command& command) {
    EXPECT_EQ(
        RunCommand(cluster_.service(leader), command, cluster_.at(leader).lead(), Polled::kYes)
            .value()
            .wrote,
        Effect::Wrote::kCommand);
    EXPECT_OK(cluster_.at(leader).engine().Flush(storage::Engine::FlushMode::kSync));
    cluster_.Kill(leader);
  }

  // Returns the leader, which is elected if need be.
  size_t Leader() {
    size_t at = 0;
    while (!cluster_.is_up(at)) ++at;
    return Elect(at)[0];
  }

  int miss_count_ = 0;
};

TEST_F(SerialReadTest, NeitherAHitNorAMissWrites) {
  const std::vector<size_t> nodes = Elect();
  const base::Version version = cluster_.Put(nodes[1], "k", "plain").versions[0];
  Rest();
  const storage::Lsn lsn = cluster_.at(nodes[0]).engine().appended_lsn();
  EXPECT_EQ(Call(nodes[2], Get("k")).value().version, version);
  EXPECT_EQ(Show(nodes[2], Get("missing")), "absent");
  EXPECT_EQ(cluster_.at(nodes[0]).engine().appended_lsn(), lsn);
}

TEST_F(SerialReadTest, OnePollServesAllKeysThatWait) {
  const size_t leader = Leader();
  cluster_.deliveries.clear();
  for (int key = 0; key < 10; ++key) Begin(leader, Get(absl::StrCat(key)));
  EXPECT_EQ(Show(leader, Get("k")), "absent");
  EXPECT_EQ(CountCalls<ConfirmRequest>(), 2);
  EXPECT_EQ(CountCalls<ReadVersionsRequest>(), 0);
}

TEST_F(SerialReadTest, AKeyBeyondWhatAPollHoldsIsReadByItself) {
  const size_t leader = Leader();
  int read_count = 0;
  cluster_.observer = [&](size_t, size_t, const PeerRequest& request, PeerResponse&) {
    read_count += std::holds_alternative<ReadVersionsRequest>(request);
  };
  std::vector<const Answer*> answers;
  while (answers.size() <= kFetchKeyIdsMax) {
    answers.push_back(&Begin(leader, Get(absl::StrCat(answers.size()))));
  }
  for (const Answer* const answer : answers) ASSERT_OK(Await(*answer));
  EXPECT_EQ(read_count, 1);
}

TEST_F(SerialReadTest, ItSeesAQuorumPutThatTheLeaderHasMissed) {
  const std::vector<size_t> nodes = Elect();
  ASSERT_OK(Call(nodes[0], Put("k", "serial")));
  KeepBehind(nodes[0]);
  cluster_.Put(nodes[1], "k", "plain");
  cluster_.Step();
  ASSERT_EQ(cluster_.Get(nodes[0], "k"), "serial");
  EXPECT_EQ(Show(nodes[0], Get("k")), "plain");
}

TEST_F(SerialReadTest, ItSeesThatPutAlsoIfTheVotersTellNoVersions) {
  const std::vector<size_t> nodes = Elect();
  KeepBehind(nodes[0]);
  cluster_.observer = [](size_t, size_t, const PeerRequest&, PeerResponse& response) {
    if (auto* const confirmed = std::get_if<ConfirmResponse>(&response)) confirmed->versions = {};
  };
  cluster_.Put(nodes[1], "k", "plain");
  cluster_.Step();
  EXPECT_EQ(Show(nodes[0], Get("k")), "plain");
}

TEST_F(SerialReadTest, OnlyTheFirstIncrementOfATermPolls) {
  const std::vector<size_t> nodes = Elect();
  KeepBehind(nodes[0]);
  cluster_.Put(nodes[1], "k", "41");
  cluster_.Step();
  EXPECT_EQ(Show(nodes[0], Increment("k")), "42");
  cluster_.deliveries.clear();
  EXPECT_EQ(Show(nodes[0], Increment("k")), "43");
  EXPECT_EQ(CountCalls<ConfirmRequest>(), 0);
}

TEST_F(SerialReadTest, WhatOnlyTheLeaderHasGoesToAMajorityWithItsVersion) {
  const std::vector<size_t> nodes = Elect();
  KeepBehind(nodes[2]);
  const base::Version version = cluster_.Put(nodes[1], "k", "plain").versions[0];
  cluster_.Step();
  cluster_.Kill(nodes[1]);
  EXPECT_EQ(Show(nodes[0], Get("k")), "plain");
  EXPECT_EQ(cluster_.at(nodes[2]).store().VersionOf(base::KeyIdOf("k")), version);
}

TEST_F(SerialReadTest, TheUnseenWriteOfOneDeadLeaderTakesEffectLate) {
  const std::vector<size_t> nodes = Elect();
  KillAfter(nodes[0], Increment("k"));
  EXPECT_EQ(Show(nodes[1], Get("k")), "absent");
  cluster_.Start(nodes[0]);
  Rest();
  EXPECT_EQ(Show(nodes[1], Get("k")), "1");
}

TEST_F(SerialReadTest, LeadersThatDieOneAtATimeCauseNoRewrite) {
  for (size_t count = 0; count < gossip::kTermsMax + 2; ++count) {
    const size_t leader = Leader();
    cluster_.Kill(leader);
    ASSERT_FALSE(Rewrites(Leader())) << count;
    cluster_.Start(leader);
    Rest();
  }
  EXPECT_EQ(EpochOf(0).terms.size(), gossip::kTermsMax);
}

TEST_F(SerialReadTest, ThatATermIsSureOutlastsACrashOfAll) {
  const std::vector<size_t> nodes = Elect();
  for (const size_t node : nodes) cluster_.Kill(node);
  cluster_.Start(nodes[1]);
  cluster_.Start(nodes[2]);
  EXPECT_FALSE(Rewrites(nodes[1]));
}

TEST_F(SerialReadTest, ALeaderSignsNothingOnceItKnowsThatItsTermIsOver) {
  const std::vector<size_t> nodes = Elect();
  const gossip::Lead lead = cluster_.at(nodes[0]).lead();
  cluster_.Isolate(nodes[0], true);
  EXPECT_EQ(Show(nodes[1], Get("k")), "absent");
  cluster_.Isolate(nodes[0], false);
  Rest();
  // A thread that has read the clock long ago goes on only now.
  const absl::Time then = base::TimeFromHlc(lead.end) - absl::Milliseconds(100);
  ASSERT_LT(cluster_.at(nodes[0]).engine().last_hlc(), lead.end);
  storage::Lsn lsn = 0;
  EXPECT_TRUE(
      absl::IsOutOfRange(cluster_.at(nodes[0])
                             .Transact({}, {{.key = "k"}}, then, &lsn, {lead.begin, lead.end})
                             .status()));
}

// Five voters, of which two have died as the leader. Each has taken the free lock "k" unseen.
class TwoDeadLeadersTest : public SerialReadTest {
 protected:
  static constexpr absl::Duration kGrace = absl::Minutes(1);

  static ReplicaOptions Options() {
    ReplicaOptions options = ReplicaCluster::DefaultOptions();
    options.expired_grace = kGrace;
    return options;
  }

  TwoDeadLeadersTest() : SerialReadTest(5, Options()) {
    KillAfter(first_ = Leader(), Put("k", "first"));
    KillAfter(second_ = Leader(), Put("k", "second"));
    third_ = Leader();
  }

  size_t first_ = 0;
  size_t second_ = 0;
  size_t third_ = 0;
};

TEST_F(TwoDeadLeadersTest, OnlyOneOfTheirWritesIsEverReported) {
  cluster_.Start(first_);
  Rest();
  EXPECT_EQ(Show(third_, Get("k")), "first");
  cluster_.Start(second_);
  Rest();
  EXPECT_EQ(Show(third_, Get("k")), "first");
}

TEST_F(TwoDeadLeadersTest, AStateIsWrittenAgainOnceInATerm) {
  const base::Version version = Call(third_, Get("k")).value().version;
  EXPECT_EQ(version.actor, EpochOf(third_).leader.actor);
  EXPECT_EQ(Call(third_, Get("k")).value().version, version);
}

TEST_F(TwoDeadLeadersTest, RewritesEndWhenBothAreBack) {
  cluster_.Start(second_);
  Rest();
  EXPECT_TRUE(Rewrites(third_));
  cluster_.Start(first_);
  Rest();
  EXPECT_FALSE(Rewrites(third_));
}

TEST_F(TwoDeadLeadersTest, AfterOneHasLostRecordsOnlyTheFloorEndsRewrites) {
  ASSERT_OK(cluster_.disk(first_).Remove("data/marks"));
  cluster_.Start(first_);
  cluster_.Start(second_);
  Rest();
  // A read would leave a tombstone, for which the floor rises anyway.
  ASSERT_TRUE(ViewOf(third_).leads);
  EXPECT_TRUE(cluster_.at(third_).lead().must_rewrite);
  cluster_.Run(2 * kGrace);
  EXPECT_FALSE(Rewrites(third_));
}

}  // namespace
}  // namespace slipstream::node
