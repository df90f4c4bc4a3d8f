#include "node/service/caught_up.h"

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "node/service/ranges/range_delete.h"
#include "node/store/disk_watch.h"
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

TEST(CaughtUpTest, AFullNodeDeletesWhatItHasOfARangeButClaimsNoQuorumForTheRest) {
  ReplicaCluster cluster(3);
  cluster.Put(0, "range/old", "value");
  cluster.Run(absl::Seconds(10));
  cluster.disk(2).set_capacity_bytes(cluster.disk(2).used_bytes() + (1 << 20));
  base::Random rng(1);
  for (int index = 0; index < 500; ++index) {
    cluster.Put(0, absl::StrCat("range/", index), rng.Bytes(20'000));
    cluster.Step();
  }
  cluster.Run(absl::Seconds(10));
  cluster.at(2).store().disk().Look(DiskWatch::Space::kNone);
  cluster.Run(absl::Seconds(10));
  ASSERT_NE(cluster.Get(2, "range/old"), absl::nullopt);
  ASSERT_EQ(cluster.Get(2, "range/499"), absl::nullopt);

  PatientClient client;
  Consistency consistency(&cluster.service(2), &client);
  consistency.SetLevel(gossip::Level::kQuorum, Consistency::Use::kWrite);
  ASSERT_OK_AND_ASSIGN(RangeDelete deletion, RangeDelete::Open(&consistency, {.prefix = "range/"}));
  absl::StatusOr<CallStep> step = CallStep();
  deletion.WhenReady([&](const absl::Status& status) {
    EXPECT_OK(status);
    while (step.ok() && !step->is_last) step = deletion.Next(1000);
  });
  EXPECT_EQ(base::ReasonOf(step.status()), gossip::kReasonOutcomeUnknown);
  EXPECT_EQ(cluster.Get(2, "range/old"), absl::nullopt);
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
