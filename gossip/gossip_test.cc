#include "gossip/gossip.h"

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "base/random.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/node_summary.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr absl::Duration kInterval = absl::Seconds(1);

NodeSummary Node(uint64_t node_id, absl::string_view root) {
  return {.node_id = node_id,
          .actor = base::ActorId{node_id * 100},
          .name = std::to_string(node_id),
          .root = base::Sha256(root),
          .hlc = 1000,
          .run = node_id * 1000};
}

std::string EndpointOf(size_t peer) { return "peer" + std::to_string(peer); }

class GossipTest : public testing::Test {
 protected:
  // A node in the middle, so that peers below and above it can be had.
  static constexpr uint64_t kOwnId = 50;

  Gossip& Start(size_t peer_count) {
    std::vector<Contact> contacts;
    for (size_t index = 0; index < peer_count; ++index) {
      contacts.push_back({.endpoint = EndpointOf(index)});
    }
    gossip_.emplace(contacts, GossipOptions{.interval = kInterval, .audits_max = 2}, &rng_);
    return *gossip_;
  }

  const Member& Peer(size_t peer) const { return gossip_->members().all()[peer]; }
  size_t NumberOf(const Member* member) const { return member - &Peer(0); }

  std::vector<size_t> Tick() {
    std::vector<size_t> due;
    for (const std::string& endpoint : gossip_->Tick(now_)) {
      due.push_back(NumberOf(gossip_->members().At(endpoint)));
    }
    return due;
  }

  // Waits until an exchange with `peer` is due; others that are due before are left open.
  void AwaitExchange(size_t peer) {
    for (int step = 0; step < 1000; ++step) {
      now_ = std::max(now_, gossip_->next_tick());
      for (const size_t index : Tick()) {
        if (index == peer) return;
        gossip_->OnExchangeFailed(EndpointOf(index), absl::UnavailableError("not of this test"));
      }
    }
    FAIL() << "no exchange";
  }

  // The audits that an exchange with `peer`, started already, makes begin.
  std::vector<size_t> Exchange(size_t peer, const NodeSummary& theirs) {
    gossip_->OnExchanged(EndpointOf(peer), theirs, own_, now_);
    if (!Peer(peer).is_reachable()) return {};
    return Begun(gossip_->Compare(theirs.node_id, Remedy::kAudit, own_, now_), theirs);
  }

  std::vector<size_t> Hear(const NodeSummary& theirs) {
    return Begun(gossip_->OnHeard(theirs, own_, now_), theirs);
  }

  std::vector<size_t> Begun(AuditAction action, const NodeSummary& theirs) const {
    if (action != AuditAction::kBegin) return {};
    return {NumberOf(gossip_->members().Find(theirs.node_id))};
  }

  absl::Time now_ = absl::FromUnixSeconds(1'000'000);
  base::Random rng_{1};
  NodeSummary own_ = Node(kOwnId, "own");
  absl::optional<Gossip> gossip_;
};

TEST_F(GossipTest, ExchangesWithAllPeersAtOnceAtTheStart) {
  Start(3);
  EXPECT_LE(gossip_->next_tick(), now_);
  EXPECT_THAT(Tick(), ElementsAre(0, 1, 2));
  EXPECT_THAT(Tick(), IsEmpty());
}

TEST_F(GossipTest, ARoundTripFallsAtOnceAndRisesSlowly) {
  Start(1);
  const auto answer_after = [this](absl::Duration took) {
    AwaitExchange(0);
    now_ += took;
    Exchange(0, Node(60, "own"));
    return Peer(0).round_trip;
  };
  EXPECT_EQ(answer_after(absl::Minutes(1)), kRoundTripMax);
  EXPECT_EQ(answer_after(absl::Milliseconds(100)), absl::Milliseconds(100));
  const absl::Duration after_one_slow = answer_after(absl::Seconds(1));
  EXPECT_GT(after_one_slow, absl::Milliseconds(100));
  EXPECT_LT(after_one_slow, absl::Milliseconds(250));
  AwaitExchange(0);
  gossip_->OnExchangeFailed(EndpointOf(0), absl::UnavailableError("gone"));
  EXPECT_EQ(Peer(0).round_trip, absl::ZeroDuration());
}

TEST_F(GossipTest, WithoutPeersNothingIsEverDue) {
  Start(0);
  EXPECT_EQ(gossip_->next_tick(), absl::InfiniteFuture());
  EXPECT_THAT(Tick(), IsEmpty());
}

TEST_F(GossipTest, ExchangesEveryIntervalWithALittleChance) {
  Start(1);
  Tick();
  for (int round = 0; round < 100; ++round) {
    Exchange(0, Node(60, "own"));
    EXPECT_GE(gossip_->next_tick(), now_ + kInterval * 0.9);
    EXPECT_LE(gossip_->next_tick(), now_ + kInterval * 1.1);
    now_ = gossip_->next_tick();
    EXPECT_THAT(Tick(), ElementsAre(0));
  }
}

TEST_F(GossipTest, HasOneExchangeUnderWayWithAPeer) {
  Start(1);
  Tick();
  now_ += 10 * kInterval;
  EXPECT_THAT(Tick(), IsEmpty());
  Exchange(0, Node(60, "own"));
  EXPECT_THAT(Tick(), ElementsAre(0));
}

TEST_F(GossipTest, APeerIsReachableIfItAnsweredTheLastExchange) {
  Start(1);
  EXPECT_EQ(Peer(0).state, PeerState::kUnknown);
  EXPECT_FALSE(Peer(0).error.ok());
  Tick();
  Exchange(0, Node(60, "own"));
  EXPECT_EQ(Peer(0).state, PeerState::kReachable);
  EXPECT_TRUE(Peer(0).error.ok());
  EXPECT_EQ(Peer(0).last_seen, now_);
  EXPECT_EQ(Peer(0).summary->node_id, 60);
  AwaitExchange(0);
  gossip_->OnExchangeFailed(EndpointOf(0), absl::UnavailableError("gone"));
  EXPECT_EQ(Peer(0).state, PeerState::kUnreachable);
  EXPECT_EQ(Peer(0).error, absl::UnavailableError("gone"));
  // It is probed on.
  EXPECT_LE(gossip_->next_tick(), now_ + kInterval * 1.1);
}

TEST_F(GossipTest, LeavesItselfOut) {
  Start(2);
  Tick();
  EXPECT_THAT(Exchange(0, own_), IsEmpty());
  EXPECT_EQ(Peer(0).state, PeerState::kSelf);
  EXPECT_TRUE(Peer(0).error.ok());
  EXPECT_THAT(Exchange(1, Node(60, "own")), IsEmpty());
  const absl::Time start = now_;
  while (now_ < start + kInterval * (Gossip::kSelfIntervals * 0.8)) {
    now_ = gossip_->next_tick();
    EXPECT_THAT(Tick(), ElementsAre(1));
    Exchange(1, Node(60, "own"));
  }
}

TEST_F(GossipTest, ACopyOfTheOwnDataDirectoryIsAConflict) {
  // Of this program, which draws another number, and of one that draws none.
  for (const uint64_t run : {uint64_t{7}, uint64_t{0}}) {
    Start(1);
    Tick();
    NodeSummary copy = own_;
    copy.run = run;
    EXPECT_THAT(Exchange(0, copy), IsEmpty());
    EXPECT_EQ(Peer(0).state, PeerState::kConflict);
    EXPECT_EQ(Peer(0).error.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(Peer(0).error.message(), AllOf(HasSubstr("peer0 answers with node id"),
                                               HasSubstr("is a copy of the other")));
  }
}

TEST_F(GossipTest, AMemberOfAnotherClusterIsLeftOut) {
  own_.cluster_name = "here";
  for (const char* const name : {"there", ""}) {
    Start(1);
    Tick();
    NodeSummary foreign = Node(60, "other");
    foreign.cluster_name = name;
    EXPECT_THAT(Exchange(0, foreign), IsEmpty());
    EXPECT_EQ(Peer(0).state, PeerState::kForeign);
    EXPECT_EQ(base::ReasonOf(Peer(0).error), base::kReasonClusterForeign);
    // It was given the right name, and started again.
    AwaitExchange(0);
    foreign.cluster_name = "here";
    EXPECT_THAT(Exchange(0, foreign), ElementsAre(0));
    EXPECT_EQ(Peer(0).state, PeerState::kReachable);
  }
}

TEST_F(GossipTest, TwoPeersWithOneNodeIdAreAConflict) {
  Start(2);
  Tick();
  EXPECT_THAT(Exchange(0, Node(60, "own")), IsEmpty());
  NodeSummary copy = Node(60, "other");
  copy.run = 7;
  EXPECT_THAT(Exchange(1, copy), IsEmpty());
  EXPECT_EQ(Peer(0).state, PeerState::kReachable);
  EXPECT_EQ(Peer(1).state, PeerState::kConflict);
  EXPECT_THAT(Peer(1).error.message(), HasSubstr("peer0 has: one data directory is a copy"));
}

TEST_F(GossipTest, TwoEndpointsOfOneProcessAreToldFromACopy) {
  Start(2);
  Tick();
  Exchange(0, Node(60, "own"));
  Exchange(1, Node(60, "own"));
  EXPECT_EQ(Peer(1).state, PeerState::kConflict);
  EXPECT_THAT(Peer(1).error.message(), HasSubstr("peer0 has: both are one process"));
}

TEST_F(GossipTest, AConflictEndsWhenTheFirstHolderOfTheIdIsGone) {
  Start(2);
  Tick();
  Exchange(0, Node(60, "own"));
  Exchange(1, Node(60, "own"));
  AwaitExchange(0);
  gossip_->OnExchangeFailed(EndpointOf(0), absl::UnavailableError("gone"));
  AwaitExchange(1);
  Exchange(1, Node(60, "own"));
  EXPECT_EQ(Peer(1).state, PeerState::kReachable);
}

TEST_F(GossipTest, EqualRootsNeedNoAudit) {
  Start(1);
  Tick();
  EXPECT_THAT(Exchange(0, Node(60, "own")), IsEmpty());
}

TEST_F(GossipTest, TheSmallerNodeIdStartsAnAuditAtOnce) {
  Start(1);
  Tick();
  EXPECT_THAT(Exchange(0, Node(60, "other")), ElementsAre(0));
}

TEST_F(GossipTest, TheGreaterNodeIdStartsOnlyIfTheDifferenceIsNeglected) {
  Start(1);
  Tick();
  EXPECT_THAT(Exchange(0, Node(40, "other")), IsEmpty());
  AwaitExchange(0);
  EXPECT_THAT(Exchange(0, Node(40, "another")), IsEmpty());  // Somebody is at it.
  AwaitExchange(0);
  EXPECT_THAT(Exchange(0, Node(40, "another")), ElementsAre(0));
}

TEST_F(GossipTest, WhileATreeSettlesTheDifferenceMustLastForAnAudit) {
  Start(1);
  Tick();
  NodeSummary theirs = Node(kOwnId + 1, "theirs");
  theirs.settling = true;
  EXPECT_THAT(Exchange(0, theirs), IsEmpty());
  AwaitExchange(0);
  EXPECT_THAT(Exchange(0, theirs), ElementsAre(0));
}

TEST_F(GossipTest, OfNodesWithOneRootOnlyTheSmallestStarts) {
  Start(2);
  Tick();
  EXPECT_THAT(Exchange(0, Node(40, "own")), IsEmpty());
  EXPECT_THAT(Exchange(1, Node(60, "other")), IsEmpty());
  AwaitExchange(1);
  EXPECT_THAT(Exchange(1, Node(60, "other")), ElementsAre(1)) << "nor did that one";
}

TEST_F(GossipTest, OfPeersWithOneRootOnlyOneIsRepairedAtATime) {
  Start(3);
  Tick();
  EXPECT_THAT(Exchange(0, Node(60, "other")), ElementsAre(0));
  EXPECT_THAT(Exchange(1, Node(61, "other")), IsEmpty());
  EXPECT_THAT(Exchange(2, Node(62, "third")), ElementsAre(2));
}

TEST_F(GossipTest, AuditsAreBounded) {
  Start(4);
  Tick();
  EXPECT_THAT(Exchange(0, Node(60, "a")), ElementsAre(0));
  EXPECT_THAT(Exchange(1, Node(61, "b")), ElementsAre(1));
  EXPECT_THAT(Exchange(2, Node(62, "c")), IsEmpty());
  gossip_->OnAuditEnded(Peer(0).node_id(), AuditOutcome::kFailed, now_);
  EXPECT_THAT(Exchange(3, Node(63, "d")), ElementsAre(3));
}

TEST_F(GossipTest, AnAuditOfANodeThatWasReplacedLeavesItsRoom) {
  Start(2);
  Tick();
  EXPECT_THAT(Exchange(0, Node(60, "a")), ElementsAre(0));
  EXPECT_THAT(Exchange(1, Node(61, "b")), ElementsAre(1));
  AwaitExchange(0);
  EXPECT_THAT(Exchange(0, Node(62, "a")), ElementsAre(0));
  EXPECT_EQ(gossip_->members().Find(60), nullptr);
}

TEST_F(GossipTest, APeerHasOneAudit) {
  Start(1);
  Tick();
  EXPECT_THAT(Exchange(0, Node(60, "a")), ElementsAre(0));
  AwaitExchange(0);
  EXPECT_THAT(Exchange(0, Node(60, "b")), IsEmpty());
}

TEST_F(GossipTest, AnAuditThatBroughtNothingIsNotRepeatedAtOnce) {
  Start(1);
  Tick();
  EXPECT_THAT(Exchange(0, Node(60, "other")), ElementsAre(0));
  gossip_->OnAuditEnded(Peer(0).node_id(), AuditOutcome::kNothing, now_);
  const absl::Time ended = now_;
  int exchange_count = 0;
  do {
    AwaitExchange(0);
    ++exchange_count;
  } while (Exchange(0, Node(60, "other")).empty());
  EXPECT_GE(now_, ended + kInterval);
  EXPECT_LE(exchange_count, 3);
}

TEST_F(GossipTest, AnAuditOfUseHurriesTheExchangesWithAllReachablePeers) {
  Start(3);
  Tick();
  Exchange(0, Node(60, "other"));
  Exchange(1, Node(61, "own"));
  gossip_->OnExchangeFailed(EndpointOf(2), absl::UnavailableError("gone"));
  gossip_->OnAuditEnded(Peer(0).node_id(), AuditOutcome::kRepaired, now_);
  now_ += kInterval / 4;
  EXPECT_THAT(Tick(), ElementsAre(0, 1));
}

TEST_F(GossipTest, TheSideThatRepairedGoesOnPromptly) {
  Start(1);
  Tick();
  Exchange(0, Node(40, "other"));
  AwaitExchange(0);
  ASSERT_THAT(Exchange(0, Node(40, "other")), ElementsAre(0));
  gossip_->OnAuditEnded(Peer(0).node_id(), AuditOutcome::kRepaired, now_);
  AwaitExchange(0);
  EXPECT_THAT(Exchange(0, Node(40, "another")), ElementsAre(0));
}

TEST_F(GossipTest, APeerThatComesBackIsNotBackedOffFrom) {
  Start(1);
  Tick();
  for (int round = 0; round < 4; ++round) {
    while (Exchange(0, Node(60, "other")).empty()) AwaitExchange(0);
    gossip_->OnAuditEnded(Peer(0).node_id(), AuditOutcome::kFailed, now_);
    AwaitExchange(0);
  }
  ASSERT_THAT(Exchange(0, Node(60, "other")), IsEmpty()) << "for 8 intervals at least";
  AwaitExchange(0);
  gossip_->OnExchangeFailed(EndpointOf(0), absl::UnavailableError("gone"));
  AwaitExchange(0);
  EXPECT_THAT(Exchange(0, Node(60, "other")), ElementsAre(0));
}

TEST_F(GossipTest, AnUnreachablePeerThatIsHeardOfIsAskedSoon) {
  Start(2);
  Tick();
  Exchange(0, Node(60, "own"));
  Exchange(1, Node(61, "own"));
  AwaitExchange(0);
  gossip_->OnExchangeFailed(EndpointOf(0), absl::UnavailableError("gone"));
  now_ += kInterval / 2;
  EXPECT_THAT(Hear(Node(60, "other")), IsEmpty()) << "it may not be reachable";
  EXPECT_LE(gossip_->next_tick(), now_);
}

TEST_F(GossipTest, AnUnknownNodeThatIsHeardOfMakesUnreachablePeersBeAsked) {
  Start(2);
  Tick();
  Exchange(0, Node(60, "own"));
  gossip_->OnExchangeFailed(EndpointOf(1), absl::UnavailableError("not started"));
  now_ += kInterval / 2;
  Hear(Node(61, "other"));
  EXPECT_THAT(Tick(), ElementsAre(1));
}

TEST_F(GossipTest, WhatAReachablePeerTellsCountsLikeAnExchange) {
  Start(1);
  Tick();
  EXPECT_THAT(Exchange(0, Node(60, "own")), IsEmpty());
  EXPECT_THAT(Hear(Node(60, "other")), ElementsAre(0));
}

TEST_F(GossipTest, HearingItselfMeansNothing) {
  Start(1);
  Tick();
  gossip_->OnExchangeFailed(EndpointOf(0), absl::UnavailableError("gone"));
  const absl::Time next = gossip_->next_tick();
  EXPECT_THAT(Hear(own_), IsEmpty());
  EXPECT_EQ(gossip_->next_tick(), next);
}

TEST_F(GossipTest, HurryKeepsAQuarterOfAnIntervalBetweenExchanges) {
  Start(1);
  const absl::Time start = now_;
  Tick();
  gossip_->OnExchangeFailed(EndpointOf(0), absl::UnavailableError("gone"));
  for (int round = 0; round < 10; ++round) gossip_->HurryExchange(Peer(0), now_);
  EXPECT_EQ(gossip_->next_tick(), start + kInterval / 4);
}

TEST_F(GossipTest, AShorterIntervalEndsThePausesThatHaveBegun) {
  Start(2);
  Tick();
  Exchange(0, own_);
  gossip_->SetInterval(kInterval / 10, now_);
  EXPECT_EQ(gossip_->next_tick(), now_ + kInterval / 10 * Gossip::kSelfIntervals);
  Exchange(1, Node(60, "own"));
  EXPECT_EQ(gossip_->next_tick(), now_ + kInterval / 10);
}

TEST_F(GossipTest, ALongerIntervalCountsFromTheNextExchangeOn) {
  Start(1);
  Tick();
  Exchange(0, Node(60, "own"));
  gossip_->SetInterval(kInterval * 10, now_);
  EXPECT_LE(gossip_->next_tick(), now_ + kInterval * 1.1);
  AwaitExchange(0);
  Exchange(0, Node(60, "own"));
  EXPECT_GE(gossip_->next_tick(), now_ + kInterval * 9);
}

}  // namespace
}  // namespace slipstream::gossip
