// Epochs between replicas: how the members are changed and recovered, and who counts for a
// level meanwhile.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gossip/marks/level.h"
#include "gossip/members/epoch.h"
#include "gossip/members/order.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "node/replica/epoch_view.h"
#include "node/replica/replica.h"
#include "node/store/disk_watch.h"
#include "node/testing/replica_cluster.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"
#include "tests/replica/epoch_fixture.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using gossip::Level;
using gossip::Order;
using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kThree[] = "name0 name1 name2";
constexpr char kFour[] = "name0 name1 name2 name3";

class EpochsTest : public EpochFixture {
 protected:
  explicit EpochsTest(size_t node_count = 3, const ReplicaOptions& options = Options())
      : EpochFixture(node_count, options) {}

  static ReplicaOptions Options() { return ReplicaCluster::DefaultOptions(); }

  void SetPeers(const std::vector<size_t>& at, const std::vector<std::string>& peers) {
    for (const size_t index : at) cluster_.at(index).SetPeers(peers, cluster_.now());
    Rest();
  }

  size_t StartNonVoter() {
    const size_t index = StartNew([](ReplicaOptions& options) {
      options.join = {"node0"};
      options.is_non_voter = true;
    });
    Rest();
    return index;
  }

  // From now on no catch-up of `index` ends.
  void KeepFromCatchingUp(size_t index) {
    cluster_.interceptor =
        [index](size_t from, size_t,
                const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
      if (from != index || !std::holds_alternative<ListChangesRequest>(request))
        return absl::nullopt;
      return absl::StatusOr<PeerResponse>(absl::ResourceExhaustedError("too busy"));
    };
  }
};

TEST_F(EpochsTest, AllMembersHaveTheSameFirstEpochAndAreReady) {
  EXPECT_EQ(EpochOf(0).number, 1);
  EXPECT_EQ(MembersOf(0), kThree);
  for (size_t index = 0; index < 3; ++index) {
    EXPECT_TRUE(EpochOf(index) == EpochOf(0));
    EXPECT_EQ(ViewOf(index).ready_voter_count, 3);
    EXPECT_THAT(ViewOf(index).problems, IsEmpty());
  }
}

TEST_F(EpochsTest, ARestartTakesNoEpochAndNeedsNoList) {
  cluster_.Kill(2);
  cluster_.Kill(1);
  StartAlone(1, [](ReplicaOptions&) {});
  Rest();
  EXPECT_OK(PutAt(1, "k", Level::kQuorum));
  EXPECT_EQ(cluster_.Get(0, "k"), "v");
  EXPECT_EQ(EpochOf(1).number, 1);
}

TEST_F(EpochsTest, AnAddedNodeBecomesAVoterOnlyWhenItHasAllKeys) {
  const size_t added = StartNew();
  KeepFromCatchingUp(added);
  ASSERT_OK(Add(0, added));
  Rest();
  EXPECT_EQ(MembersOf(0), "name0 name1 name2 name3(joining)");
  EXPECT_OK(PutAt(0, "k", Level::kAll));

  cluster_.interceptor = nullptr;
  cluster_.Run(absl::Seconds(30));
  EXPECT_EQ(MembersOf(added), kFour);
  EXPECT_EQ(EpochOf(added).number, 3);
  EXPECT_EQ(cluster_.Get(added, "first"), "v");
  cluster_.Kill(1);
  EXPECT_OK(PutAt(0, "three of four", Level::kQuorum));
  cluster_.Kill(2);
  EXPECT_THAT(PutAt(0, "two of four", Level::kQuorum), HasReason(gossip::kReasonOutcomeUnknown));
}

TEST_F(EpochsTest, ANewcomerWaitsForAVoterThatCatchesUpButNotForAFullOne) {
  const size_t added = StartNew();
  KeepFromCatchingUp(2);
  ASSERT_OK(Add(0, added));
  cluster_.Run(absl::Seconds(30));
  EXPECT_EQ(MembersOf(0), "name0 name1 name2 name3(joining)");

  cluster_.at(2).store().disk().Look(DiskWatch::Space::kNone);
  cluster_.Run(absl::Seconds(30));
  EXPECT_EQ(MembersOf(0), kFour);
  EXPECT_OK(PutAt(added, "k", Level::kQuorum));
}

TEST_F(EpochsTest, ANewcomerConfirmsItsWritesBesideAMemberThatHasWrittenAhead) {
  cluster_.Kill(0);
  cluster_.Isolate(0, true);
  cluster_.SetClock(0, absl::Hours(2));
  cluster_.Start(0);
  cluster_.Put(0, "ahead", "v");
  cluster_.Isolate(0, false);
  Rest();
  const size_t added = StartNew();
  ASSERT_OK(Add(1, added));
  cluster_.Run(absl::Seconds(30));
  EXPECT_OK(PutAt(added, "k", Level::kQuorum));
}

TEST_F(EpochsTest, ANodeThatCannotReadWhomItAsksToJoinSaysWhy) {
  cluster_.interceptor = [](size_t from, size_t,
                            const PeerRequest&) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (from < 3) return absl::nullopt;
    return absl::InvalidArgumentError("too old");
  };
  const size_t added = StartNew([](ReplicaOptions& options) { options.join = {"node1"}; });
  Rest();
  EXPECT_THAT(cluster_.at(added).view()->epoch.problems,
              testing::Contains("nothing is exchanged with node1: too old"));
}

TEST_F(EpochsTest, ANodeJoinsByItselfWhileAMemberIsDead) {
  cluster_.Kill(2);
  const size_t added = StartNew([](ReplicaOptions& options) { options.join = {"node1"}; });
  EXPECT_THAT(cluster_.at(added).CheckLevel(Level::kQuorum),
              StatusIs(absl::StatusCode::kUnavailable));
  Rest();
  EXPECT_EQ(MembersOf(0), kFour);
  EXPECT_OK(PutAt(added, "k", Level::kQuorum));
  cluster_.Start(2);
  Rest();
  EXPECT_OK(PutAt(2, "k", Level::kAll));
  EXPECT_TRUE(cluster_.Converged());
}

TEST_F(EpochsTest, ANodeOutsideTheEpochIsToldTheCommandAndGivesNoWrites) {
  const size_t outsider = StartNew([](ReplicaOptions& options) {
    options.peers = {"node0", "node1", "node2"};
  });
  cluster_.Put(outsider, "from outside", "v");
  Rest();
  const absl::Status refusal = PutAt(outsider, "k", Level::kQuorum);
  EXPECT_THAT(refusal, HasReason(gossip::kReasonNotAMember));
  EXPECT_THAT(std::string(refusal.message()), HasSubstr("slipctl member add node3"));
  EXPECT_EQ(cluster_.Get(0, "from outside"), absl::nullopt);
  EXPECT_OK(PutAt(0, "k", Level::kAll));

  ASSERT_OK(Add(0, outsider));
  Rest();
  EXPECT_OK(PutAt(outsider, "k", Level::kAll));
  EXPECT_EQ(cluster_.Get(0, "from outside"), "v");
}

TEST_F(EpochsTest, ADeadMemberThatIsRemovedHoldsUpNothing) {
  cluster_.Kill(2);
  ASSERT_OK(Remove(0, {"name2"}));
  EXPECT_OK(PutAt(1, "k", Level::kAll));
  EXPECT_EQ(MembersOf(1), "name0 name1");
}

TEST_F(EpochsTest, ARemovedNodeGivesItsLastWritesGetsNoneAndRefusesClients) {
  // So its write can reach the others by the state transfer alone.
  cluster_.interceptor =
      [](size_t from, size_t,
         const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (from != 2 || !std::holds_alternative<PushRecordsRequest>(request)) return absl::nullopt;
    return absl::StatusOr<PeerResponse>(absl::ResourceExhaustedError("too busy"));
  };
  cluster_.Put(2, "last", "v");
  ASSERT_OK(Remove(0, {"name2"}));
  Rest();
  EXPECT_EQ(cluster_.Get(0, "last"), "v");
  ASSERT_OK(PutAt(0, "later", Level::kAll));
  cluster_.Kill(2);
  cluster_.Start(2);
  Rest();
  EXPECT_EQ(cluster_.Get(2, "later"), absl::nullopt);
  EXPECT_THAT(cluster_.at(2).CheckLevel(Level::kOne), HasReason(gossip::kReasonNotAMember));
  EXPECT_THAT(cluster_.at(2).Write({{.key = "k"}}, storage::Atomicity::kAll, cluster_.now()),
              HasReason(gossip::kReasonNotAMember));
  EXPECT_EQ(MembersOf(0), "name0 name1") << "though all lists still name it";
}

TEST_F(EpochsTest, AChangeIsRefusedUnlessAMajorityOfTheNewVotersIsReady) {
  cluster_.Kill(2);
  Rest();
  EXPECT_THAT(Remove(0, {"name1"}),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("not ready: name2")));
  EXPECT_THAT(Remove(0, {"name7"}), StatusIs(absl::StatusCode::kNotFound));
  EXPECT_THAT(Add(0, cluster_.AddNode()), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_EQ(EpochOf(0).number, 1);
}

TEST_F(EpochsTest, AReplacementTakesTheNameAtAnotherAddress) {
  cluster_.Kill(2);
  const size_t successor = StartNew();
  ASSERT_OK(cluster_.Change(
      0, {.kind = Order::Kind::kReplace, .members = {"name2"}, .endpoint = "node3"}));
  Rest();
  ASSERT_EQ(MembersOf(1), kThree);
  EXPECT_EQ(EpochOf(1).Named("name2")->endpoint, "node3");
  EXPECT_EQ(cluster_.Get(successor, "first"), "v");
  EXPECT_OK(PutAt(successor, "k", Level::kAll));
}

TEST_F(EpochsTest, TwoChangesAtOnceBothTakeEffect) {
  const size_t added = StartNew();
  absl::Status removal = absl::UnknownError("no answer");
  cluster_.at(1).ChangeMembers({.order = {.kind = Order::Kind::kRemove, .members = {"name2"}},
                                .timeout = absl::Seconds(10),
                                .done = [&](const auto& plan) { removal = plan.status(); }});
  EXPECT_OK(Add(0, added));
  Rest();
  EXPECT_OK(removal);
  EXPECT_EQ(MembersOf(0), "name0 name1 name3");
  EXPECT_TRUE(EpochOf(0) == EpochOf(1));
}

TEST_F(EpochsTest, AQuorumWriteOutlastsTheExchangeOfAllMembers) {
  cluster_.Isolate(2, true);
  ASSERT_OK(PutAt(0, "k", Level::kQuorum));
  cluster_.Kill(0);
  cluster_.Isolate(2, false);
  Rest();
  for (size_t index = 0; index < 3; ++index) {
    ASSERT_OK(Add(2, StartNew()));
    Rest();
    ASSERT_OK(Remove(2, {absl::StrCat("name", index)}));
    Rest();
    if (cluster_.is_up(index)) cluster_.Kill(index);
  }
  EXPECT_EQ(MembersOf(5), "name3 name4 name5");
  EXPECT_OK(PutAt(5, "later", Level::kAll));
  EXPECT_EQ(cluster_.Get(5, "k"), "v");
}

TEST_F(EpochsTest, AWriteWaitsAcrossAnEpoch) {
  cluster_.Kill(2);
  const Outcome outcome = BeginPut(0, "k", Level::kAll);
  cluster_.Run(absl::Seconds(1));
  ASSERT_FALSE(outcome->has_value());
  ASSERT_OK(Remove(1, {"name2"}));
  EXPECT_OK(Finish(outcome));
}

TEST_F(EpochsTest, TheListOfAMajorityAddsAMemberAndThatOfAMinorityIsReported) {
  const std::vector<std::string> four = {"node0", "node1", "node2", "node3"};
  StartNew([](ReplicaOptions& options) { options.peers = {"node0", "node1", "node2"}; });
  SetPeers({0}, four);
  EXPECT_EQ(MembersOf(0), kThree);
  EXPECT_THAT(ViewOf(0).problems, Contains(HasSubstr("slipctl member add node3")));
  EXPECT_OK(PutAt(0, "k", Level::kAll));
  SetPeers({1}, four);
  EXPECT_EQ(MembersOf(2), kFour);
  EXPECT_OK(PutAt(3, "k", Level::kAll));
}

TEST_F(EpochsTest, TheListOfAMajorityRemovesAMemberAndThatOfAMinorityIsReported) {
  SetPeers({0}, {"node0", "node1"});
  EXPECT_EQ(MembersOf(0), kThree);
  EXPECT_THAT(ViewOf(0).problems, Contains(HasSubstr("slipctl member remove name2")));
  for (size_t index = 0; index < 3; ++index) EXPECT_OK(PutAt(index, "k", Level::kAll));
  SetPeers({1}, {"node0", "node1"});
  EXPECT_EQ(MembersOf(0), "name0 name1");
  EXPECT_THAT(cluster_.at(2).CheckLevel(Level::kOne), HasReason(gossip::kReasonNotAMember));
}

TEST_F(EpochsTest, TheListOfAMajorityExchangesADeadMember) {
  cluster_.Kill(2);
  const std::vector<std::string> list = {"node0", "node1", "node3"};
  StartNew([&](ReplicaOptions& options) { options.peers = list; });
  SetPeers({0, 1}, list);
  EXPECT_EQ(MembersOf(0), "name0 name1 name3");
  EXPECT_OK(PutAt(3, "k", Level::kAll));
}

TEST_F(EpochsTest, AnEmptyListChangesNothing) {
  SetPeers({0, 1, 2}, {});
  EXPECT_EQ(EpochOf(0).number, 1);
  EXPECT_OK(PutAt(0, "k", Level::kAll));
  EXPECT_EQ(cluster_.Get(2, "k"), "v");
  cluster_.Isolate(0, true);
  Rest();
  EXPECT_THAT(PutAt(0, "k", Level::kQuorum), HasReason(gossip::kReasonLevelUnreachable));
}

TEST_F(EpochsTest, AMemberWithoutAListWhoseEpochIsDamagedIsNoMajority) {
  cluster_.Kill(0);
  cluster_.disk(0).FlipBit("data/members", 20, 0);
  cluster_.Isolate(0, true);
  StartAlone(0, [](ReplicaOptions&) {});
  Rest();
  EXPECT_THAT(PutAt(0, "k", Level::kQuorum), StatusIs(absl::StatusCode::kUnavailable));
  cluster_.Isolate(0, false);
  Rest();
  EXPECT_OK(PutAt(0, "k", Level::kAll));
  EXPECT_EQ(cluster_.Get(2, "k"), "v");
}

TEST_F(EpochsTest, TwoWipedNodesOfThreeAreNoMajorityButRecoverWithTheThird) {
  cluster_.Kill(0);
  Wipe(1);
  Wipe(2);
  Rest();
  EXPECT_THAT(PutAt(1, "k", Level::kQuorum), StatusIs(absl::StatusCode::kUnavailable));
  cluster_.Start(0);
  Rest();
  EXPECT_OK(PutAt(1, "k", Level::kAll));
  EXPECT_EQ(cluster_.Get(2, "first"), "v");
}

TEST_F(EpochsTest, AWipedNodeMakesNoQuorumWithOneThatHasMissedAWrite) {
  cluster_.Kill(2);
  ASSERT_OK(PutAt(0, "k", Level::kQuorum));
  cluster_.Kill(0);
  Wipe(1);
  cluster_.Start(2);
  for (int second = 0; second < 15; ++second) {
    cluster_.Run(absl::Seconds(1));
    ASSERT_FALSE(cluster_.Read(2, "k", Level::kQuorum).ok());
  }
  EXPECT_THAT(cluster_.at(1).VoteProblem(), HasSubstr("emptied"));
  EXPECT_THAT(cluster_.Read(1, "k", Level::kQuorum), HasReason(gossip::kReasonLevelUnreachable));
  EXPECT_THAT(cluster_.Read(2, "k", Level::kQuorum), HasReason(gossip::kReasonLevelUnreachable));
  cluster_.Start(0);
  Rest();
  EXPECT_OK(cluster_.at(2).CheckLevel(Level::kAll));
  EXPECT_EQ(cluster_.Get(1, "k"), "v");
}

TEST_F(EpochsTest, AMemberAndItsCopyCountOnceAndTheCopyRefusesLevels) {
  Restart(1, cluster_.disk(0).Clone());
  Rest();
  EXPECT_OK(cluster_.at(0).CheckLevel(Level::kQuorum));
  EXPECT_THAT(cluster_.at(1).CheckLevel(Level::kQuorum), HasReason(gossip::kReasonMembersDiffer));
  EXPECT_OK(cluster_.at(2).CheckLevel(Level::kQuorum));
  EXPECT_THAT(cluster_.at(2).CheckLevel(Level::kAll), HasReason(gossip::kReasonLevelUnreachable));
}

TEST_F(EpochsTest, ANewDirectoryThatRunsAtTwoAddressesDoesNotVoteTwice) {
  cluster_.Isolate(1, true);
  Wipe(2);
  Restart(0, cluster_.disk(2).Clone());
  cluster_.Isolate(1, false);
  Rest();
  EXPECT_EQ(EpochOf(1).number, 1);
  Wipe(0);
  Rest();
  EXPECT_OK(PutAt(0, "k", Level::kAll));
}

TEST_F(EpochsTest, WithoutAMajorityOnlyForceChangesTheMembers) {
  const uint64_t cluster_id = EpochOf(0).cluster_id;
  cluster_.Kill(1);
  cluster_.Kill(2);
  Rest();
  EXPECT_THAT(Remove(0, {"name1", "name2"}),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("remove name1 name2 --force")));
  Order order{.kind = Order::Kind::kRemove, .members = {"name1"}, .may_force = true};
  EXPECT_THAT(cluster_.Change(0, order),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("also remove name2")));
  order.members.push_back("name2");
  ASSERT_OK(cluster_.Change(0, order));
  EXPECT_OK(PutAt(0, "k", Level::kAll));
  EXPECT_NE(EpochOf(0).cluster_id, cluster_id);
}

TEST_F(EpochsTest, ALoneNodeThatIsAskedToAddAMemberOfAClusterStaysAlone) {
  const size_t lone = StartNew();
  Rest();
  EXPECT_THAT(Add(lone, 0), HasReason(gossip::kReasonChangeRefused));
  EXPECT_THAT(Remove(0, {"nobody"}), HasReason(gossip::kReasonMemberUnknown));
  Rest();
  EXPECT_EQ(EpochOf(lone).number, 0);
}

TEST_F(EpochsTest, ForceIsNotUsedWhileThereIsAMajority) {
  const uint64_t cluster_id = EpochOf(0).cluster_id;
  cluster_.Kill(2);
  ASSERT_OK(
      cluster_.Change(0, {.kind = Order::Kind::kRemove, .members = {"name2"}, .may_force = true}));
  EXPECT_EQ(EpochOf(0).cluster_id, cluster_id);
}

TEST_F(EpochsTest, AMajorityThatWasForcedOutAndReturnsExchangesNothingWithTheSurvivor) {
  cluster_.Isolate(0, true);
  Rest();
  ASSERT_OK(cluster_.Change(
      0, {.kind = Order::Kind::kRemove, .members = {"name1", "name2"}, .may_force = true}));
  ASSERT_OK(PutAt(0, "of the survivor", Level::kQuorum));
  ASSERT_OK(PutAt(1, "of the majority", Level::kQuorum));
  cluster_.Isolate(0, false);
  Rest();
  EXPECT_EQ(MembersOf(0), "name0");
  EXPECT_OK(PutAt(0, "k", Level::kAll));
  EXPECT_EQ(cluster_.Get(0, "of the majority"), absl::nullopt);
  EXPECT_EQ(cluster_.Get(1, "of the survivor"), absl::nullopt);
}

TEST_F(EpochsTest, ANonVoterIsInNoMajorityAndNoLevelWaitsForIt) {
  const size_t edge = StartNonVoter();
  ASSERT_EQ(MembersOf(0), "name0 name1 name2 name3(non-voter)");
  cluster_.Isolate(edge, true);
  EXPECT_OK(PutAt(0, "k", Level::kAll));
  cluster_.Isolate(edge, false);
  Rest();
  cluster_.Kill(1);
  cluster_.Kill(2);
  EXPECT_THAT(Finish(BeginPut(0, "a", Level::kQuorum)), HasReason(gossip::kReasonOutcomeUnknown));
  EXPECT_THAT(Finish(BeginPut(edge, "b", Level::kQuorum)),
              HasReason(gossip::kReasonOutcomeUnknown));
  EXPECT_EQ(cluster_.Get(edge, "a"), "v");
  EXPECT_EQ(cluster_.Get(0, "b"), "v");
}

TEST_F(EpochsTest, ANonVoterWritesAtEveryLevelAndWhileItIsCutOff) {
  const size_t edge = StartNonVoter();
  EXPECT_OK(PutAt(edge, "k", Level::kQuorum));
  EXPECT_OK(PutAt(edge, "k", Level::kAll));
  EXPECT_OK(cluster_.Read(edge, "k", Level::kQuorum));
  cluster_.Isolate(edge, true);
  Rest();
  cluster_.Put(edge, "while cut off", "v");
  EXPECT_EQ(MembersOf(0), "name0 name1 name2 name3(non-voter)");
  cluster_.Isolate(edge, false);
  Rest();
  EXPECT_EQ(cluster_.Get(1, "while cut off"), "v");
}

TEST_F(EpochsTest, ANodeThatCannotBeCalledJoinsAndWorksFully) {
  const size_t hidden = cluster_.AddNode();
  for (size_t index = 0; index < 3; ++index) cluster_.SetLink(index, hidden, false);
  StartAlone(hidden, [](ReplicaOptions& options) { options.join = {"node0"}; });
  cluster_.Run(absl::Seconds(30));
  EXPECT_EQ(MembersOf(0), kFour);
  EXPECT_OK(PutAt(hidden, "from there", Level::kAll));
  EXPECT_OK(PutAt(1, "to there", Level::kAll));
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_EQ(ViewOf(2).ready_voter_count, 4);
}

class AbsenceTest : public EpochsTest {
 protected:
  static constexpr absl::Duration kAbsenceMax = absl::Seconds(20);

  AbsenceTest() : EpochsTest(3, WithTimer()) {}

  static ReplicaOptions WithTimer() {
    ReplicaOptions options = Options();
    options.non_voter_absence_max = kAbsenceMax;
    return options;
  }
};

TEST_F(AbsenceTest, ANonVoterThatStaysAwayIsRemovedAndJoinsAgainByItself) {
  const size_t edge = StartNonVoter();
  cluster_.Isolate(edge, true);
  cluster_.Put(edge, "while away", "v");
  cluster_.Run(kAbsenceMax - absl::Seconds(5));
  EXPECT_EQ(MembersOf(0), "name0 name1 name2 name3(non-voter)");
  Rest();
  EXPECT_EQ(MembersOf(0), kThree);
  cluster_.Isolate(edge, false);
  Rest();
  EXPECT_EQ(MembersOf(0), "name0 name1 name2 name3(non-voter)");
  EXPECT_OK(PutAt(edge, "k", Level::kAll));
  EXPECT_EQ(cluster_.Get(0, "while away"), "v");
}

TEST_F(AbsenceTest, ANonVoterThatOneVoterReachesStays) {
  const size_t edge = StartNonVoter();
  const uint64_t number = EpochOf(0).number;
  cluster_.Isolate(edge, true);
  cluster_.SetLink(edge, 2, true);
  cluster_.SetLink(2, edge, true);
  cluster_.Run(2 * kAbsenceMax);
  EXPECT_EQ(EpochOf(0).number, number);
}

TEST_F(AbsenceTest, AVoterIsNeverRemovedByTheTimer) {
  cluster_.Kill(2);
  cluster_.Run(2 * kAbsenceMax);
  EXPECT_EQ(MembersOf(0), kThree);
}

class FiveMembersTest : public EpochsTest {
 protected:
  FiveMembersTest() : EpochsTest(5) {}
};

TEST_F(FiveMembersTest, AWipedNodeVotesAgainThoughAMemberIsDead) {
  cluster_.Kill(4);
  Wipe(0);
  Rest();
  EXPECT_EQ(EpochOf(1).Named("name0")->node_id, cluster_.at(0).engine().node_id());
  EXPECT_EQ(cluster_.Get(0, "first"), "v");
  cluster_.Kill(3);
  EXPECT_OK(PutAt(1, "k", Level::kQuorum));
}

TEST_F(FiveMembersTest, ANodeThatBringsKeysGetsReadyThoughAllOthersAreWipedMeanwhile) {
  cluster_.interceptor =
      [](size_t, size_t,
         const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (!std::holds_alternative<ListChangesRequest>(request)) return absl::nullopt;
    return absl::StatusOr<PeerResponse>(absl::ResourceExhaustedError("too busy"));
  };
  cluster_.Kill(4);
  Wipe(0);
  cluster_.Put(0, "brought", "v");
  Rest();
  ASSERT_EQ(EpochOf(0).number, 2);
  ASSERT_TRUE(cluster_.at(0).store().members().file().is_merging);
  for (const size_t index : {1, 2, 3, 4}) Wipe(index);
  cluster_.interceptor = nullptr;
  Rest();
  EXPECT_OK(PutAt(0, "k", Level::kAll));
  EXPECT_EQ(cluster_.Get(1, "brought"), "v");
}

TEST_F(FiveMembersTest, AWipedNodeIsNoPartOfTheMajorityThatAdmitsIt) {
  cluster_.Kill(3);
  cluster_.Kill(4);
  Wipe(0);
  Rest();
  EXPECT_EQ(EpochOf(1).number, 1);
  EXPECT_EQ(ViewOf(0).phase, MemberPhase::kRecovering);
  EXPECT_EQ(cluster_.Get(0, "first"), "v");
  EXPECT_THAT(PutAt(1, "k", Level::kQuorum), HasReason(gossip::kReasonLevelUnreachable));
}

class TwoMembersTest : public EpochsTest {
 protected:
  TwoMembersTest() : EpochsTest(2) {}
};

TEST_F(TwoMembersTest, AWipedNodeIsAdmittedAsEveryAddressAnswers) {
  Wipe(1);
  Rest();
  EXPECT_OK(PutAt(1, "k", Level::kQuorum));
  EXPECT_EQ(cluster_.Get(1, "first"), "v");
}

TEST_F(TwoMembersTest, BothRecoverAtOnceAndKeepWhatEitherHad) {
  cluster_.Isolate(0, true);
  for (size_t index = 0; index < 2; ++index) cluster_.Put(index, absl::StrCat("of", index), "v");
  Rest();
  for (size_t index = 0; index < 2; ++index) {
    cluster_.Kill(index);
    ASSERT_OK(cluster_.disk(index).Remove("data/marks"));
    cluster_.Start(index);
  }
  Rest();
  ASSERT_EQ(ViewOf(0).phase, MemberPhase::kRecovering);
  cluster_.Isolate(0, false);
  Rest();
  EXPECT_OK(PutAt(0, "k", Level::kQuorum));
  EXPECT_EQ(cluster_.Get(0, "of1"), "v");
  EXPECT_EQ(cluster_.Get(1, "of0"), "v");
}

}  // namespace
}  // namespace slipstream::node
