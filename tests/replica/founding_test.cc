// How new nodes found their first epoch, and what they serve until then.

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/files/marks_file.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using gossip::Level;
using gossip::Order;
using testing::HasSubstr;

uint64_t EpochNumber(ReplicaCluster& cluster, size_t index) {
  return cluster.at(index).cluster().epoch.number;
}

TEST(FoundingTest, TakesEveryMember) {
  ReplicaCluster cluster(3);
  cluster.Isolate(2, true);
  cluster.Run(absl::Seconds(20));
  EXPECT_EQ(EpochNumber(cluster, 0), 0);
  cluster.Isolate(2, false);
  cluster.Run(absl::Seconds(20));
  for (size_t index = 0; index < 3; ++index) EXPECT_EQ(EpochNumber(cluster, index), 1);
}

TEST(FoundingTest, ComesBeforeAnyChangeOfMembers) {
  ReplicaCluster cluster(3);
  cluster.Isolate(2, true);
  cluster.Run(absl::Seconds(20));
  EXPECT_THAT(cluster.Change(0, {.kind = Order::Kind::kRemove, .members = {"name2"}}),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("no epoch yet")));
}

TEST(FoundingTest, AVoteIsOnDiskBeforeAPeerCanHearOfIt) {
  ReplicaCluster cluster(3);
  size_t vote_count = 0;
  cluster.observer = [&](size_t, size_t to, const PeerRequest&, PeerResponse&) {
    if (!cluster.at(to).store().ledger().votes()) return;
    ++vote_count;
    const absl::StatusOr<MarksFile> file = ReadMarksFile(&cluster.disk(to), "data");
    EXPECT_TRUE(file.ok() && file->votes) << "node " << to;
  };
  cluster.Run(absl::Seconds(2));
  EXPECT_GT(vote_count, 0);
}

TEST(FoundingTest, ComesBeforeAnyVote) {
  ReplicaCluster cluster(3);
  cluster.interceptor = HoldUpEpochs;
  cluster.Run(absl::Seconds(5));
  absl::Status admitted = absl::UnknownError("it waits");
  cluster.at(0).Admit({}, Level::kQuorum, absl::Seconds(20),
                      [&admitted](const absl::Status& status) { admitted = status; });
  cluster.Run(absl::Seconds(1));
  EXPECT_THAT(admitted, StatusIs(absl::StatusCode::kUnknown));
  cluster.interceptor = nullptr;
  cluster.Run(absl::Seconds(5));
  EXPECT_OK(admitted);
}

TEST(FoundingTest, WaitsWhileTheListsDiffer) {
  ReplicaCluster cluster(3);
  cluster.at(1).SetPeers({"node0", "node1"}, cluster.now());
  cluster.Run(absl::Seconds(20));
  for (size_t index = 0; index < 3; ++index) EXPECT_EQ(EpochNumber(cluster, index), 0);
}

}  // namespace
}  // namespace slipstream::node
