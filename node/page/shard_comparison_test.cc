#include "node/page/shard_comparison.h"

#include "absl/status/status.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "merkle/reconcile.h"
#include "merkle/testing/fake_replica.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using merkle::testing::FakeRecord;
using merkle::testing::FakeReplica;
using merkle::testing::RandomKeyId;
using merkle::testing::RandomRecord;

class ShardComparisonTest : public testing::Test {
 protected:
  void WriteToBoth(int count) {
    for (int i = 0; i < count; ++i) {
      const base::KeyId key_id = RandomKeyId(rng_);
      const FakeRecord record = RandomRecord(rng_, 1);
      mine_.Set(key_id, record);
      theirs_.Set(key_id, record);
    }
  }

  void WriteTo(FakeReplica& replica) {
    const base::KeyId key_id = RandomKeyId(rng_);
    replica.Set(key_id, RandomRecord(rng_, 2));
    written_.set(key_id.shard());
  }

  ShardSet Compare(const merkle::ReconcileLimits& limits = {}) {
    mine_.tree().Root();
    own_.LookAt(mine_.tree(), absl::ZeroDuration());
    ShardComparison comparison(own_.digests, rng_);
    for (request_count_ = 0; !comparison.done() && !HasFailure(); ++request_count_) {
      EXPECT_OK(comparison.HandleResponse(
          merkle::Respond(theirs_, comparison.NextRequest(), limits).value()));
    }
    return comparison.differing();
  }

  base::Random rng_{1};
  FakeReplica mine_;
  FakeReplica theirs_;
  OwnShards own_;
  ShardSet written_;
  int request_count_ = 0;
};

TEST_F(ShardComparisonTest, FindsExactlyTheShardsThatDifferAtEverySize) {
  for (const int count : {0, 0, 1, 20, 40, 100, 2000}) {
    WriteToBoth(count);
    EXPECT_EQ(Compare(), written_) << count;
    EXPECT_LE(request_count_, 2);
    WriteTo(mine_);
    WriteTo(theirs_);
  }
  EXPECT_EQ(request_count_, 1);
}

TEST_F(ShardComparisonTest, ATombstoneThatOneSideLacksIsNoDifference) {
  WriteToBoth(20);
  for (int i = 0; i < 20; ++i) theirs_.Set(RandomKeyId(rng_), {.tombstone = true});
  EXPECT_EQ(Compare(), ShardSet());
}

TEST_F(ShardComparisonTest, AsksAgainForWhatDidNotFitIntoAnAnswer) {
  for (int i = 0; i < 30; ++i) WriteTo(theirs_);
  EXPECT_EQ(Compare({.message_bytes_max = 1}), written_);
  EXPECT_GT(request_count_, 2);
  EXPECT_LE(request_count_, 17);
}

TEST_F(ShardComparisonTest, RefusesWhatIsNoAnswer) {
  const base::KeyPrefix row = base::ExtendPrefix({}, 3, 4);
  const merkle::ReconcileResponse responses[] = {
      {.handled_count = 0},
      {.handled_count = 2},
      {.handled_count = 1, .subtrees = {{.prefix = row, .present = 1, .fingerprints = {}}}},
      {.handled_count = 1, .lists = {{.prefix = base::ExtendPrefix(row, 0, 4)}}},
  };
  for (const merkle::ReconcileResponse& response : responses) {
    ShardComparison comparison(own_.digests, rng_);
    EXPECT_THAT(comparison.HandleResponse(response), StatusIs(absl::StatusCode::kInvalidArgument));
    EXPECT_FALSE(comparison.done());
  }
}

}  // namespace
}  // namespace slipstream::node
