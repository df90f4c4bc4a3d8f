#include "node/store/change_index.h"

#include <cstddef>

#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gtest/gtest.h"
#include "node/store/replica_store.h"
#include "node/testing/replica_cluster.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

TEST(ChangeIndexTest, LooksOnlyAtBucketsThatChanged) {
  ReplicaCluster cluster(1);
  ReplicaStore& store = cluster.at(0).store();
  // Behind the ledger's back, so that only a look at its bucket finds it.
  const storage::Record hidden{.key = "hidden", .version = {1, base::ActorId{1}}, .sequence = 1};
  ASSERT_OK(store.engine().Apply({hidden}, storage::Atomicity::kEach, cluster.now()));
  const base::Version known = cluster.Put(0, "old", "v").versions[0];
  for (size_t step = 0; step < 3 * ChangeIndex::kSamplesMax; ++step) {
    ASSERT_OK(store.KeepMarks(absl::ZeroDuration()));
    cluster.Put(0, "new", "v");
    if (step == 0)
      EXPECT_EQ(store.changes().List(store.engine(), {.known = {known}})->entries.size(), 1);
  }
  const base::Version halfway{known.hlc + ChangeIndex::kSamplesMax, known.actor};
  EXPECT_EQ(store.changes().List(store.engine(), {.known = {halfway}})->entries.size(), 1);
  EXPECT_EQ(store.changes().List(store.engine(), {.known = {}})->entries.size(), 3);
}

}  // namespace
}  // namespace slipstream::node
