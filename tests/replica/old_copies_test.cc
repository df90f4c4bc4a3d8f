// Old copies, clones and forks of a data directory cost a sound majority nothing.

#include <cstddef>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/files/members_file.h"
#include "tests/replica/grown_fixture.h"

namespace slipstream::node {
namespace {

using gossip::Level;
using testing::HasSubstr;

class OldCopiesTest : public GrownFixture {
 protected:
  absl::Status StartOver(size_t index) {
    return cluster_.Change(index, {.kind = gossip::Order::Kind::kStartOver}).status();
  }

  // Returns the value of `key` in the store that the node has set aside.
  std::string SetAside(size_t index, absl::string_view key) {
    const Disk disk = cluster_.disk(index).Clone();
    const std::string folder =
        "data/set-aside/" + disk->ListDirectory("data/set-aside").value().at(0);
    base::Random rng(1);
    return Replica::Open(disk.get(), folder, ReplicaCluster::DefaultOptions(), &rng)
        .value()
        ->Get(key, cluster_.now())
        .value()
        .value;
  }

  // Lets copies of all three nodes do `deeds` in a network of their own, and returns the disk of
  // the node 2 from there.
  Disk RunClones(absl::FunctionRef<void()> deeds) {
    Disk originals[3];
    for (size_t index = 0; index < 3; ++index) originals[index] = cluster_.disk(index).Clone();
    deeds();
    Disk clone = cluster_.disk(2).Clone();
    for (size_t index = 0; index < 3; ++index) BootFrom(index, std::move(originals[index]));
    return clone;
  }

  // Restarts a node as one whose start has found records lost.
  void MakeStale(size_t index) {
    MembersFile file = cluster_.at(index).store().members().file();
    file.stable = 0;
    cluster_.Kill(index);
    cluster_.disk(index).Install("data/members", EncodeMembersFile(file));
    Boot(index, {});
  }
};

TEST_F(OldCopiesTest, AFirstNodeThatIsRolledBackAndCollectsAloneStartsOver) {
  Collect(0);
  Disk old = cluster_.disk(0).Clone();
  Grow();
  cluster_.Delete(1, "first");
  ASSERT_OK(PutAt(1, "later", Level::kAll));
  cluster_.Isolate(0, true);
  BootFrom(0, std::move(old));
  cluster_.Put(0, "later", "of the copy");
  Collect(0);
  cluster_.Isolate(0, false);
  Settle();
  EXPECT_EQ(Everywhere("later"), "v v v");
  EXPECT_EQ(Everywhere("first"), "- - -");
  EXPECT_OK(PutAt(0, "k", Level::kAll));
  EXPECT_EQ(SetAside(0, "later"), "of the copy");
  EXPECT_THAT(ProblemsOf(0), HasSubstr("data/set-aside"));
  EXPECT_THAT(ProblemsOf(2), HasSubstr("name0 has set data aside"));
}

TEST_F(OldCopiesTest, WhatAnEmptiedFirstNodeWritesAloneReplacesNothing) {
  Grow();
  EXPECT_THAT(ViewOf(0).remarks, testing::ElementsAre(HasSubstr("add --join")));
  BootFrom(0, nullptr);
  cluster_.Put(0, "first", "alone");
  Settle();
  EXPECT_EQ(Everywhere("first"), "v v v");
  EXPECT_EQ(SetAside(0, "first"), "alone");
}

TEST_F(OldCopiesTest, WithJoinAnOldCopyOfTheFirstNodeServesNoLevelAlone) {
  Collect(0);
  Disk old = cluster_.disk(0).Clone();
  Grow();
  cluster_.Isolate(0, true);
  BootFrom(0, std::move(old));
  Boot(0, {.join = {"node0", "node1", "node2"}});
  Settle();
  EXPECT_THAT(PutAt(0, "k", Level::kQuorum), HasReason(gossip::kReasonNotAMember));
}

TEST_F(OldCopiesTest, ALoneNodeThatHasCollectedFurtherJoinsWithItsKeysButItsOldCopyDoesNot) {
  Grow();
  Collect(0);
  const size_t lone = BootNew({});
  cluster_.Put(lone, "brought", "v");
  Collect(lone);
  Disk old = cluster_.disk(lone).Clone();
  Boot(lone, {.join = {"node1"}, .is_non_voter = true});
  Settle();
  EXPECT_EQ(Everywhere("brought"), "v v v v");
  EXPECT_EQ(Everywhere("first"), "v v v v");
  cluster_.Delete(0, "brought");
  Collect(0);
  BootFrom(lone, std::move(old));
  Settle();
  EXPECT_EQ(Everywhere("brought"), "- - - -");
}

TEST_F(OldCopiesTest, TheFloorOfOneCloneMakesNobodyStale) {
  Grow();
  Disk clone = RunClones([this] {
    cluster_.Delete(0, "first");
    Collect(0);
  });
  BootFrom(2, std::move(clone));
  Settle();
  EXPECT_EQ(Everywhere("first"), "v v -");
  EXPECT_OK(PutAt(0, "k", Level::kQuorum));
  EXPECT_THAT(ProblemsOf(1), HasSubstr("name2 has forgotten deletes"));
  ASSERT_OK(StartOver(2));
  Settle();
  EXPECT_EQ(Everywhere("first"), "v v v");
}

TEST_F(OldCopiesTest, TheTwoSidesOfAForkExchangeNothingAndBothSaySo) {
  Grow();
  Disk clone = RunClones([this] {
    cluster_.Put(0, "first", "of the fork");
    for (int count = 0; count < 2; ++count) cluster_.Kill(AddEdge());
  });
  cluster_.Kill(AddEdge());
  BootFrom(2, std::move(clone));
  Settle();
  EXPECT_EQ(Everywhere("first"), "v v of the fork");
  EXPECT_OK(PutAt(0, "k", Level::kQuorum));
  for (const size_t index : {0, 2})
    EXPECT_THAT(ProblemsOf(index), HasSubstr("slipctl member start-over"));
  ASSERT_OK(StartOver(2));
  Settle();
  EXPECT_EQ(Everywhere("first"), "v v v");
  EXPECT_OK(PutAt(2, "k", Level::kAll));
}

TEST_F(OldCopiesTest, ANodeThatNobodyCouldFillDoesNotStartOver) {
  EXPECT_THAT(StartOver(0), HasReason(gossip::kReasonChangeRefused));
  EXPECT_EQ(Everywhere("first"), "v");
}

TEST_F(OldCopiesTest, DiscardedKeysAndOwnDeletesAreKeptUntilTheOperatorRemovesThem) {
  Grow();
  ASSERT_OK(PutAt(0, "doomed", Level::kAll));
  cluster_.Isolate(2, true);
  cluster_.Delete(2, "first");
  Rest();
  ASSERT_OK(Remove(0, {"name2"}));
  cluster_.Delete(0, "doomed");
  Collect(0);
  cluster_.Isolate(2, false);
  ASSERT_OK(Add(0, 2));
  Settle();
  EXPECT_EQ(Everywhere("doomed"), "- - -");
  storage::MemoryFileSystem& disk = cluster_.disk(2);
  EXPECT_EQ(disk.Contents("data/unconfirmed.jsonl"), "{\"key\":\"first\",\"delete\":true}\n");
  EXPECT_EQ(disk.Contents("data/set-aside/discarded.jsonl"),
            "{\"key\":\"doomed\",\"value\":\"v\"}\n");
  EXPECT_THAT(ProblemsOf(0), HasSubstr("name2 has set data aside"));
  ASSERT_OK(disk.Remove("data/unconfirmed.jsonl"));
  ASSERT_OK(disk.Remove("data/set-aside/discarded.jsonl"));
  Rest();
  EXPECT_EQ(ProblemsOf(0), "");
}

TEST_F(OldCopiesTest, NobodyDiscardsOnTheWordOfVotersThatHavePooled) {
  Grow();
  const size_t edge = AddEdge();
  Collect(0);
  cluster_.Isolate(edge, true);
  // The voters lose a key below the floor, and the stale non-voter has its last copy.
  for (size_t index = 0; index < 3; ++index) {
    storage::Engine& engine = cluster_.at(index).engine();
    storage::Record lost = engine.GetRecord(base::KeyIdOf("first"), nullptr).value();
    lost.tombstone = true;
    lost.value.clear();
    ASSERT_OK(engine.Fill({lost}, cluster_.now()));
    ASSERT_OK(engine.Flush(storage::Engine::FlushMode::kSync));
  }
  for (size_t index = 0; index <= edge; ++index) MakeStale(index);
  Settle();
  for (size_t index = 0; index < 3; ++index) Boot(index, {});
  Settle();
  ASSERT_OK(PutAt(0, "k", Level::kAll));
  ASSERT_EQ(Everywhere("first"), "- - - v");
  cluster_.Isolate(edge, false);
  Settle();
  EXPECT_EQ(Everywhere("first"), "v v v v");
  Collect(0);
}

TEST_F(OldCopiesTest, NodesThatWereRemovedByForceStopServingAndCanBeAddedAgain) {
  Grow();
  for (const size_t index : {1, 2}) cluster_.Kill(index);
  Rest();
  ASSERT_OK(cluster_.Change(
      0, {.kind = gossip::Order::Kind::kRemove, .members = {"name1", "name2"}, .may_force = true}));
  for (const size_t index : {1, 2}) Boot(index, {.join = {"node0"}});
  Settle();
  for (const size_t index : {1, 2})
    EXPECT_THAT(cluster_.at(index).CheckLevel(Level::kOne), HasReason(gossip::kReasonNotAMember));
  ASSERT_OK(Add(0, 1));
  Settle();
  EXPECT_OK(PutAt(1, "k", Level::kAll));
}

TEST_F(OldCopiesTest, ACloneThatHasGoneOnByForceStopsNobodyBesideItsOriginal) {
  Grow();
  Disk clone = RunClones([this] {
    for (const size_t index : {0, 1}) cluster_.Kill(index);
    Rest();
    Boot(2, {});
    ASSERT_OK(cluster_.Change(
        2,
        {.kind = gossip::Order::Kind::kRemove, .members = {"name0", "name1"}, .may_force = true}));
  });
  for (size_t index = 0; index < 3; ++index) Boot(index, {.join = {"node3"}});
  cluster_.PutBack(cluster_.AddNode(), std::move(clone));
  Settle();
  Boot(3, {.name = "name2"});
  Settle();
  for (size_t index = 0; index < 3; ++index) EXPECT_EQ(MembersOf(index), "name0 name1 name2");
  EXPECT_OK(PutAt(0, "k", Level::kAll));
}

}  // namespace
}  // namespace slipstream::node
