#include "gossip/members/entry.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gossip/members/change.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

Candidate Node(NodeId node_id, EpochProgress progress = {}) {
  const std::string name = absl::StrCat("n", node_id);
  return {name, {.node_id = node_id, .name = name, .machine = {.node = name}}, progress};
}

// A cluster that has grown from the node 1, which is also the hearer unless a test names another.
class EntryTest : public testing::Test {
 protected:
  Epoch Next(const Epoch& present, Epoch next) {
    return Tagged(present, std::move(next), ++last_tag_, Settled::kYes);
  }
  Epoch With(const Epoch& present, const Candidate& node, MemberRole role = MemberRole::kVoter) {
    return Next(present, Added(present, node, role).value());
  }
  static Entry Judge(const Epoch& heard, const Epoch& present, Past past, NodeId node_id = 1,
                     Delivery delivery = Delivery::kOffered) {
    return JudgeEntry(heard, delivery,
                      {.node_id = node_id,
                       .machine = {.node = "n1"},
                       .past = past,
                       .present = present,
                       .accepted = Epoch()});
  }

  uint64_t last_tag_ = 0;
  const Epoch lone_ = Next({}, Founded(7, {Node(1)}));
  const Epoch two_ = With(lone_, Node(2));
  const Epoch three_ = With(two_, Node(3));
};

TEST_F(EntryTest, AMemberEntersOnlyLaterDescendants) {
  EXPECT_EQ(Judge(three_, two_, Past::kAmongOthers), Entry::kFollow);
  EXPECT_EQ(Judge(Next(two_, Following(two_)), two_, Past::kAmongOthers), Entry::kFollow);
  for (const Epoch& heard :
       {Epoch(), two_, three_, Following(Following(two_)), Following(With(two_, Node(4)))}) {
    EXPECT_EQ(Judge(heard, three_, Past::kAmongOthers), Entry::kNone) << heard.number;
  }
  EXPECT_EQ(Judge(Following(three_), Following(two_), Past::kAmongOthers), Entry::kNone)
      << "its tag has gone on for longer than the other lineage knows";
}

TEST_F(EntryTest, ANodeThatIsOlderThanTheListOfAncestorsIsAFork) {
  Epoch later = three_;
  for (size_t count = 1; count <= kAncestorsMax; ++count) {
    Epoch next = Following(later);
    next.seats[0].actor = base::ActorId{count};
    later = Next(later, next);
  }
  EXPECT_EQ(Judge(later, three_, Past::kAmongOthers), Entry::kFollow);
  EXPECT_EQ(Judge(later, two_, Past::kAmongOthers), Entry::kNone);
  EXPECT_TRUE(UnpackEpoch(PackEpoch(later)).value() == later);
}

TEST_F(EntryTest, AnOldCopyOfTheFirstNodeStartsOver) {
  EXPECT_EQ(Judge(three_, {}, Past::kAlone), Entry::kStartOver);
  EXPECT_EQ(Judge(three_, lone_, Past::kAlone), Entry::kStartOver);
  EXPECT_EQ(Judge(two_, Following(Following(lone_)), Past::kAlone), Entry::kStartOver);
  EXPECT_EQ(Judge(three_, lone_, Past::kAmongOthers), Entry::kStartOver)
      << "once restored from a snapshot";
}

TEST_F(EntryTest, TheTrueFirstNodeDoesNot) {
  EXPECT_EQ(Judge(two_, lone_, Past::kAlone, 1, Delivery::kMade), Entry::kFollow);
  EXPECT_EQ(Judge(lone_, Following(lone_), Past::kAlone), Entry::kNone);
  EXPECT_EQ(JudgeEntry(two_, Delivery::kOffered,
                       {.node_id = 1, .past = Past::kAlone, .present = lone_, .accepted = two_}),
            Entry::kFollow);
}

TEST_F(EntryTest, ALoneDirectoryMergesOnlyIntoASeatThatWasMadeForIt) {
  const Epoch added = With(three_, Node(4, {.brings_keys = true}), MemberRole::kJoining);
  EXPECT_EQ(Judge(added, {}, Past::kAlone, 4), Entry::kMerge);
  EXPECT_EQ(Judge(Replaced(added, *added.SeatOf(4), Node(5)).value(), {}, Past::kAlone, 5),
            Entry::kStartOver);
  EXPECT_EQ(Judge(three_, {}, Past::kAlone, 4), Entry::kStartOver)
      << "it has the address of a seat";
  EXPECT_EQ(Judge(three_, {}, Past::kAlone, 4, Delivery::kFetched), Entry::kNone)
      << "it waits for one";
  EXPECT_EQ(Judge(three_, {}, Past::kNew, 4), Entry::kMerge);
  EXPECT_EQ(Judge(three_, {}, Past::kAmongOthers, 4), Entry::kAsOldDisk);
}

TEST_F(EntryTest, ACopyFromTheMiddleOfAJoinDoesNotMergeAgain) {
  const Epoch added = With(three_, Node(4, {.brings_keys = true}), MemberRole::kNonVoter);
  const Epoch none;
  const Hearer copy{.node_id = 4, .is_merging = true, .present = added, .accepted = none};
  Epoch later = Following(added);
  EXPECT_EQ(JudgeEntry(later, Delivery::kOffered, copy), Entry::kFollow);
  later.seats.back().may_merge = false;
  EXPECT_EQ(JudgeEntry(Next(added, later), Delivery::kOffered, copy), Entry::kStartOver);
}

TEST_F(EntryTest, AnOldCopyThatHasForcedItsWayOnStopsNoVoter) {
  const Epoch forced = Next(two_, Forced(Removed(two_, {two_.SeatOf(2)->id}, {}), 8));
  for (const NodeId voter : {1, 2, 3})
    EXPECT_EQ(Judge(forced, three_, Past::kAmongOthers, voter), Entry::kNone);
}

TEST_F(EntryTest, AnotherMachineThatGetsAMembersAddressKeepsItsData) {
  EXPECT_EQ(JudgeEntry(three_, Delivery::kOffered,
                       {.node_id = 9,
                        .machine = {.node = "other"},
                        .past = Past::kAlone,
                        .present = Epoch(),
                        .accepted = Epoch()}),
            Entry::kNone);
}

TEST_F(EntryTest, OnlyAPristineNodeOrAnAdoptedNonVoterEntersAnotherCluster) {
  const Epoch other =
      With(Next({}, Founded(8, {Node(8)})), Node(4, {.brings_keys = true}), MemberRole::kNonVoter);
  EXPECT_EQ(Judge(other, Founded(9, {Node(4)}), Past::kAlone, 4), Entry::kMerge);
  EXPECT_EQ(Judge(other, With(three_, Node(4), MemberRole::kNonVoter), Past::kAmongOthers, 4),
            Entry::kMerge);
  EXPECT_EQ(Judge(other, With(three_, Node(4)), Past::kAmongOthers, 4), Entry::kNone);
}

TEST_F(EntryTest, AForcedEpochTakesItsSurvivorsAlongEndsTheOthersAndNeverGoesBack) {
  const Epoch forced = Forced(Removed(three_, {three_.SeatOf(2)->id, three_.SeatOf(3)->id}, {}), 8);
  EXPECT_EQ(Judge(forced, three_, Past::kAmongOthers), Entry::kFollow);
  EXPECT_EQ(Judge(forced, three_, Past::kAmongOthers, 2), Entry::kAsOldDisk);
  EXPECT_EQ(Judge(Following(Following(three_)), forced, Past::kAmongOthers), Entry::kNone);
}

TEST_F(EntryTest, ANonVoterThatHasForcedItsWayOnStopsNoVoter) {
  const Epoch four = With(three_, Node(4), MemberRole::kNonVoter);
  EXPECT_EQ(Judge(Forced(Removed(four, four.Voters(), {}), 8), four, Past::kAmongOthers),
            Entry::kNone);
}

TEST_F(EntryTest, AnEpochWithoutALineageGetsOneWhenItsMembersAreSettled) {
  const Epoch old = Tagged({}, Founded(7, {Node(1), Node(2)}), 5, Settled::kNo);
  EXPECT_FALSE(old.has_lineage());
  EXPECT_TRUE(UnpackEpoch(PackEpoch(old)).value() == old);
  EXPECT_FALSE(With(old, Node(3)).has_lineage()) << "the new member may have to merge";
  const Epoch upgraded = Next(old, Following(old));
  EXPECT_TRUE(upgraded.has_lineage());
  EXPECT_EQ(Judge(upgraded, old, Past::kAmongOthers), Entry::kFollow);
}

TEST_F(EntryTest, ANonVoterWhoseSeatMayStillMergeIsAdoptedOnlyWhileItIsStranded) {
  const Candidate edge = Node(4, {.brings_keys = true});
  const Epoch own = With(three_, edge, MemberRole::kNonVoter);
  const Epoch other = With(Next({}, Founded(8, {Node(8)})), edge, MemberRole::kNonVoter);
  const Epoch none;
  Hearer hearer{.node_id = 4, .present = own, .accepted = none};
  EXPECT_EQ(JudgeEntry(other, Delivery::kOffered, hearer), Entry::kNone);
  hearer.is_stranded = true;
  EXPECT_EQ(JudgeEntry(other, Delivery::kOffered, hearer), Entry::kMerge);
}

TEST_F(EntryTest, AnAdoptedNonVoterDoesNotGoBackToItsDeadCluster) {
  const Epoch dead = With(three_, Node(4, {.brings_keys = true}), MemberRole::kNonVoter);
  const Epoch living = With(Next({}, Founded(8, {Node(8)})), Node(4), MemberRole::kNonVoter);
  const Epoch none;
  const Hearer hearer{.node_id = 4, .reaches_voter = true, .present = living, .accepted = none};
  EXPECT_EQ(JudgeEntry(dead, Delivery::kOffered, hearer), Entry::kNone);
}

TEST_F(EntryTest, AStrandedNonVoterThatHasASeatIsAdoptedWhenItIsAddedAgain) {
  const Epoch dead = With(three_, Node(4), MemberRole::kNonVoter);
  const Epoch seated = With(Next({}, Founded(8, {Node(8)})), Node(4), MemberRole::kNonVoter);
  EXPECT_EQ(Judge(seated, dead, Past::kAmongOthers, 4), Entry::kNone);
  const Candidate stranded =
      Node(4, {.cluster_id = dead.cluster_id, .epoch = dead.number, .brings_keys = true});
  EXPECT_EQ(Judge(With(seated, stranded, MemberRole::kNonVoter), dead, Past::kAmongOthers, 4),
            Entry::kMerge);
}

}  // namespace
}  // namespace slipstream::gossip
