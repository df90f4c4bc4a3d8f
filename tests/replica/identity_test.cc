// Who may talk to whom: members of one cluster, and no two processes with one identity.

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "merkle/reconcile.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica.h"
#include "node/testing/replica_cluster.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using testing::HasSubstr;

void RestartIn(ReplicaCluster& cluster, size_t index, absl::string_view cluster_name) {
  cluster.Kill(index);
  cluster.StartIn(index, cluster_name);
}

TEST(ReplicaIdentityTest, NodesOfDifferentClustersExchangeNothingAndBothSaySo) {
  for (const char* const other_name : {"", "staging"}) {
    ReplicaCluster cluster(2);
    RestartIn(cluster, 0, "production");
    if (*other_name != '\0') RestartIn(cluster, 1, other_name);
    cluster.Put(0, "a", "1");
    cluster.Put(1, "b", "2");
    cluster.Run(absl::Seconds(30));
    EXPECT_EQ(cluster.Get(0, "b"), absl::nullopt);
    EXPECT_EQ(cluster.Get(1, "a"), absl::nullopt);
    for (const size_t index : {0, 1}) {
      const MemberState member = cluster.Seen(index, 1 - index);
      EXPECT_FALSE(member.reachable);
      EXPECT_THAT(member.error,
                  StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("production")));
      EXPECT_EQ(base::ReasonOf(member.error), base::kReasonClusterForeign);
    }
  }
}

TEST(ReplicaIdentityTest, NodesOfOneNamedClusterConverge) {
  ReplicaCluster cluster(2);
  RestartIn(cluster, 0, "production");
  RestartIn(cluster, 1, "production");
  RestartIn(cluster, 1, "");  // It has the name now.
  cluster.Put(0, "a", "1");
  cluster.Run(absl::Seconds(3));
  EXPECT_EQ(cluster.Get(1, "a"), "1");
}

TEST(ReplicaIdentityTest, EveryCallOfAForeignNodeIsRefused) {
  ReplicaCluster cluster(1);
  RestartIn(cluster, 0, "production");
  const storage::Record record{
      .key = "key", .value = "value", .version = {.hlc = 1}, .sequence = 1};
  const std::vector<PeerRequest> requests = {ExchangeRootsRequest{}, merkle::ReconcileRequest{},
                                             FetchRecordsRequest{},
                                             PushRecordsRequest{.groups = {{record}}}};
  for (const PeerRequest& request : requests) {
    storage::Lsn lsn = 0;
    const auto refused = cluster.at(0).Answer(request, cluster.now(), &lsn);
    EXPECT_THAT(refused, StatusIs(absl::StatusCode::kFailedPrecondition));
    EXPECT_EQ(base::ReasonOf(refused.status()), base::kReasonClusterForeign);
    EXPECT_OK(cluster.at(0).Answer(request, cluster.now(), &lsn, {.cluster_name = "production"}));
  }
}

TEST(ReplicaIdentityTest, ACopyOfADataDirectoryIsToldAtBothNodesAndAtAThird) {
  ReplicaCluster cluster(3);
  cluster.Put(0, "a", "1");
  cluster.Run(absl::Seconds(3));
  cluster.Kill(0);
  cluster.Kill(1);
  cluster.PutBack(1, cluster.disk(0).Clone());
  cluster.Start(0);
  cluster.Start(1);
  cluster.Run(absl::Seconds(3));
  for (const size_t index : {0, 1}) {
    const MemberState member = cluster.Seen(index, 1 - index);
    EXPECT_FALSE(member.reachable);
    EXPECT_FALSE(member.self);
    EXPECT_THAT(member.error, StatusIs(absl::StatusCode::kFailedPrecondition,
                                       HasSubstr("is a copy of the other")));
  }
  const std::vector<MemberState> seen = cluster.at(2).cluster().members;
  EXPECT_NE(seen[0].reachable, seen[1].reachable) << "one of the two was there first";
  EXPECT_THAT(seen[0].reachable ? seen[1].error : seen[0].error,
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("is a copy of the other")));
}

}  // namespace
}  // namespace slipstream::node
