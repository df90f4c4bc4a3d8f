#include "node/page/own_shards.h"

#include "base/random.h"
#include "gtest/gtest.h"
#include "merkle/testing/fake_replica.h"

namespace slipstream::node {
namespace {

TEST(OwnShardsTest, SeesAChangeOnceSomebodyElseHasHashedIt) {
  base::Random rng(1);
  merkle::testing::FakeReplica replica;
  replica.Set({.bytes = {7}}, merkle::testing::RandomRecord(rng, 1));
  OwnShards own;
  own.LookAt(replica.tree(), absl::Seconds(1));
  EXPECT_TRUE(own.digests[7].is_zero());
  EXPECT_FALSE(own.settling);

  replica.tree().Root();
  own.LookAt(replica.tree(), absl::Seconds(2));
  replica.Set({.bytes = {9}}, merkle::testing::RandomRecord(rng, 2));
  const base::Digest root = replica.tree().Root();
  own.LookAt(replica.tree(), absl::Seconds(3));
  EXPECT_EQ(own.root, root);
  EXPECT_EQ(own.changed_at[7], absl::Seconds(2));
  EXPECT_EQ(own.changed_at[9], absl::Seconds(3));
}

TEST(OwnShardsTest, ATreeWithAMillionChangesToHashIsSettling) {
  merkle::testing::FakeReplica replica;
  for (int i = 0; i < 1'000'000; ++i) replica.tree().MarkDirty({});
  OwnShards own;
  own.LookAt(replica.tree(), absl::Seconds(1));
  EXPECT_TRUE(own.settling);
}

}  // namespace
}  // namespace slipstream::node
