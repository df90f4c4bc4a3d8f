#include "node/service/caught_up.h"

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "node/service/ranges/range_delete.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

struct PatientClient : Client {
  const Grants& grants() const override { return all; }
  absl::Time deadline() const override { return absl::InfiniteFuture(); }
  bool is_gone() const override { return false; }
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

  Grants all;
};

TEST(CaughtUpTest, WaitsForAWriteThatOnlyTheOtherVotersHave) {
  ReplicaCluster cluster(3);
  cluster.Run(absl::Seconds(10));
  cluster.SetLink(0, 2, false);
  cluster.SetLink(2, 0, false);
  cluster.Put(0, "key", "value");
  cluster.Step();
  ASSERT_EQ(cluster.Get(2, "key"), absl::nullopt);

  PatientClient client;
  Consistency consistency(&cluster.service(2), &client);
  consistency.SetLevel(gossip::Level::kQuorum, Consistency::Use::kRead);
  absl::optional<std::string> seen;
  WhenCaughtUp(consistency, [&](const absl::Status& status) {
    EXPECT_OK(status);
    seen = cluster.Get(2, "key");
  });
  cluster.Run(absl::Seconds(10));
  EXPECT_EQ(seen, "value");
}

TEST(CaughtUpTest, AQuorumDeleteOfARangeTakesTheKeysThatOnlyTheOtherVotersHad) {
  ReplicaCluster cluster(3);
  cluster.Run(absl::Seconds(10));
  cluster.SetLink(0, 2, false);
  cluster.SetLink(2, 0, false);
  cluster.Put(0, "range/key", "value");
  cluster.Step();
  ASSERT_EQ(cluster.Get(2, "range/key"), absl::nullopt);

  PatientClient client;
  Consistency consistency(&cluster.service(2), &client);
  consistency.SetLevel(gossip::Level::kQuorum, Consistency::Use::kWrite);
  ASSERT_OK_AND_ASSIGN(RangeDelete deletion, RangeDelete::Open(&consistency, {.prefix = "range/"}));
  absl::optional<absl::Status> ready;
  deletion.WhenReady([&](const absl::Status& status) {
    ready = status;
    while (!deletion.Next(1000).value().is_last) {
    }
  });
  cluster.Run(absl::Seconds(10));
  EXPECT_OK(ready.value());
  EXPECT_EQ(cluster.Get(1, "range/key"), absl::nullopt);
}

}  // namespace
}  // namespace slipstream::node
