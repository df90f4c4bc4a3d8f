// A member is its node id, and its address may change.

#include <cstddef>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/replica/grown_fixture.h"

namespace slipstream::node {
namespace {

using gossip::Level;
using testing::HasSubstr;

class AddressesTest : public GrownFixture {
 protected:
  // Gives the disk of a node to a new machine, and returns that one's index.
  size_t Move(size_t index) {
    cluster_.Kill(index);
    const size_t other = cluster_.AddNode();
    cluster_.SwapAddresses(index, other);
    return other;
  }
  std::string AddressOf(absl::string_view name, size_t at) {
    return EpochOf(at).Named(name)->endpoint;
  }
};

TEST_F(AddressesTest, TwoMembersThatSwapAddressesAreAQuorumWithoutTheThird) {
  Grow();
  for (size_t index = 0; index < 3; ++index) cluster_.Kill(index);
  cluster_.SwapAddresses(1, 2);
  Boot(1, {.name = "name2"});
  Boot(2, {.name = "name1"});
  Settle();
  EXPECT_OK(PutAt(1, "k", Level::kQuorum));
  EXPECT_EQ(AddressOf("name1", 1), "node2");
  EXPECT_EQ(AddressOf("name2", 1), "node1");
  Boot(0, {});
  Settle();
  EXPECT_OK(PutAt(0, "k", Level::kAll));
}

TEST_F(AddressesTest, TheEpochFollowsAMemberButNotItsClone) {
  Grow();
  const size_t other = cluster_.AddNode();
  cluster_.PutBack(other, cluster_.disk(2).Clone());
  Boot(other, {.name = "name2"});
  Settle();
  EXPECT_EQ(AddressOf("name2", 0), "node2");
  EXPECT_OK(PutAt(2, "k", Level::kAll));
  cluster_.Kill(other);
  Boot(Move(2), {.name = "name2"});
  Settle();
  EXPECT_EQ(AddressOf("name2", 0), "node4");
}

TEST_F(AddressesTest, AllVotersMoveWhileANonVoterBehindNatIsOff) {
  Grow();
  const size_t edge = AddEdge();
  cluster_.Kill(edge);
  for (size_t index = 0; index < 3; ++index) {
    cluster_.SetLink(Boot(Move(index), {.join = {"node4"}, .name = absl::StrCat("name", index)}),
                     edge, false);
  }
  Settle();
  EXPECT_OK(PutAt(5, "k", Level::kAll));
  Boot(edge, {.join = {"node0", "node6"}, .is_non_voter = true});
  cluster_.Put(edge, "sale", "v");
  Settle();
  EXPECT_EQ(Everywhere("sale"), "v v v v");
  EXPECT_OK(PutAt(edge, "k", Level::kAll));
}

TEST_F(AddressesTest, AMachineThatIsInstalledAnewElsewhereLeavesNoDeadSeat) {
  Grow();
  cluster_.Kill(2);
  Rest();
  const size_t anew = BootNew({.join = {"node0"}, .name = "name2"});
  Settle();
  EXPECT_EQ(MembersOf(0), "name0 name1 name2");
  EXPECT_OK(PutAt(anew, "k", Level::kAll));
}

TEST_F(AddressesTest, AnotherMachineAtTheAddressOfAnAbsentMemberGetsASeatOfItsOwn) {
  const size_t edge = AddEdge();
  cluster_.Isolate(edge, true);
  cluster_.Put(edge, "sale", "v");
  Rest();
  const size_t moved = Move(edge);
  cluster_.Isolate(edge, false);
  Boot(edge, {.join = {"node0"}, .is_non_voter = true, .name = "other"});
  Settle();
  EXPECT_EQ(MembersOf(0), "name0 name1(non-voter) other(non-voter)");
  EXPECT_EQ(AddressOf("other", 0), "node1");
  Boot(moved, {.join = {"node0"}, .is_non_voter = true, .name = "name1"});
  Settle();
  EXPECT_EQ(Everywhere("sale"), "v v v");
  EXPECT_EQ(AddressOf("name1", 0), "node2");
}

TEST_F(AddressesTest, TwoMachinesOfOneImageThatJoinTogetherBothGetASeat) {
  for (int count = 0; count < 2; ++count)
    cluster_.SetLink(0, BootNew({.join = {"node0"}, .is_non_voter = true, .name = "till"}), false);
  Settle();
  EXPECT_EQ(MembersOf(0), "name0 till(non-voter) till-2(non-voter)");
}

TEST_F(AddressesTest, NewNodesWithOneJoinListFoundOneClusterOnceAllAnswer) {
  const Flags flags{.join = {"node1", "node2", "node3"}};
  for (int count = 0; count < 2; ++count) BootNew(flags);
  Settle();
  for (const size_t index : {1, 2})
    EXPECT_THAT(PutAt(index, "k", Level::kQuorum), HasReason(gossip::kReasonNotAMember));
  BootNew(flags);
  Settle();
  for (const size_t index : {1, 2, 3}) EXPECT_EQ(MembersOf(index), "name1 name2 name3");
  EXPECT_OK(PutAt(3, "k", Level::kAll));
}

TEST_F(AddressesTest, ANewNodeWhosePeersAreAllVotersAndItselfServesEveryLevelOnceItIsReady) {
  Grow();
  const size_t pod = StartNew([](ReplicaOptions& options) {
    options.peers = {"node0", "node1", "node2", "node3"};
  });
  cluster_.Step();
  for (int step = 0; step < 1000 && !cluster_.at(pod).cluster().awaited.empty(); ++step)
    cluster_.Run(absl::Milliseconds(10));
  EXPECT_OK(PutAt(pod, "k", Level::kAll));
}

TEST_F(AddressesTest, FlagsWithoutEffectAreTold) {
  Grow();
  Collect(BootNew({}));
  Boot(2, {.join = {"node3"}, .is_non_voter = true});
  Settle();
  EXPECT_THAT(ProblemsOf(2), HasSubstr("slipctl member add node2 --non-voter"));
  EXPECT_THAT(ProblemsOf(2), HasSubstr("--join names node3"));
}

}  // namespace
}  // namespace slipstream::node
