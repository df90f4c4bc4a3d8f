// An old copy of a node's data directory is put back: nothing that the node has given since the
// copy was made may be given again.

#include <memory>
#include <string>

#include "absl/time/time.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "node/testing/replica_cluster.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

storage::Record RecordAt(ReplicaCluster& cluster, size_t index, const std::string& key) {
  const auto record = cluster.at(index).engine().GetRecord(base::KeyIdOf(key), nullptr);
  EXPECT_OK(record);
  return record.value_or(storage::Record());
}

// The clock of these nodes stands still, as one does for its node that was ahead and was set right:
// so the copy has no greater HLC to go on from than the node had when the copy was made.
TEST(ReplicaRestoreTest, AnOldCopyGivesNoVersionAndNoDotAgain) {
  ReplicaCluster cluster(2);
  cluster.Put(0, "before", "the copy");
  cluster.Run(absl::Seconds(3));
  cluster.Kill(0);
  std::unique_ptr<storage::MemoryFileSystem> copy = cluster.disk(0).Clone();
  cluster.Start(0);
  cluster.Step();
  cluster.Put(0, "key", "first value");
  cluster.Step();
  ASSERT_EQ(cluster.Get(1, "key"), "first value");
  const storage::Record first = RecordAt(cluster, 1, "key");
  cluster.Kill(0);

  cluster.PutBack(0, std::move(copy));
  cluster.Isolate(0, true);
  cluster.Start(0);
  cluster.Put(0, "key", "second value");
  const storage::Record second = RecordAt(cluster, 0, "key");
  EXPECT_EQ(second.version.hlc, first.version.hlc) << "else this test tests nothing";
  EXPECT_EQ(second.sequence, first.sequence);
  EXPECT_NE(second.version.actor, first.version.actor);

  cluster.Isolate(0, false);
  cluster.Run(absl::Seconds(10));
  EXPECT_TRUE(cluster.Converged());
  EXPECT_EQ(cluster.Get(0, "key"), cluster.Get(1, "key"));
  EXPECT_EQ(cluster.Get(0, "before"), "the copy");
}

}  // namespace
}  // namespace slipstream::node
