// What a replica tells of how far it agrees with its peers.
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

constexpr size_t kExchangeRootsKind = 0;

class ReplicaAgreementTest : public testing::Test {
 protected:
  // What each of the two replicas knows of the other.
  MemberState Seen(size_t index) { return cluster_.Seen(index, 1 - index); }

  uint64_t EndedDifferenceCount(size_t index) {
    const std::vector<uint64_t> counts = cluster_.at(index).difference_durations().Read().counts;
    return std::accumulate(counts.begin(), counts.end(), uint64_t{0});
  }

  ReplicaCluster cluster_{2};
};

TEST_F(ReplicaAgreementTest, IsKnownFromTheFirstEqualRootsOn) {
  EXPECT_EQ(Seen(0).last_agreed_at, absl::nullopt);
  cluster_.Run(absl::Seconds(3));
  for (size_t index = 0; index < 2; ++index) {
    EXPECT_GE(Seen(index).last_agreed_at, cluster_.now() - absl::Seconds(2));
    EXPECT_EQ(Seen(index).differs_since, absl::nullopt);
    EXPECT_EQ(EndedDifferenceCount(index), 0u);
  }
}

TEST_F(ReplicaAgreementTest, ADifferenceIsMeasuredFromItsFirstSightToItsEnd) {
  cluster_.Run(absl::Seconds(3));
  cluster_.Isolate(1, true);
  cluster_.Put(0, "key", "value");
  cluster_.Run(absl::Seconds(10));
  EXPECT_LT(Seen(0).last_agreed_at, cluster_.now() - absl::Seconds(8));
  cluster_.Isolate(1, false);
  cluster_.Run(absl::Seconds(10));
  ASSERT_TRUE(cluster_.Converged());
  EXPECT_GE(EndedDifferenceCount(0) + EndedDifferenceCount(1), 1u);
  for (size_t index = 0; index < 2; ++index) {
    EXPECT_GE(Seen(index).last_agreed_at, cluster_.now() - absl::Seconds(2));
    EXPECT_EQ(Seen(index).differs_since, absl::nullopt);
  }
}

TEST_F(ReplicaAgreementTest, WritesThatNeverEndAreNoDifferenceThatNeverEnds) {
  int write_count = 0;
  // Whenever the roots are compared, the one who answers has just taken another write.
  cluster_.interceptor =
      [&](size_t, size_t to,
          const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (request.index() == kExchangeRootsKind) {
      cluster_.Put(to, absl::StrCat("key", ++write_count), "value");
    }
    return absl::nullopt;
  };
  cluster_.Run(absl::Minutes(3));
  ASSERT_GT(write_count, 180);
  for (size_t index = 0; index < 2; ++index) {
    EXPECT_GE(Seen(index).last_agreed_at, cluster_.now() - absl::Minutes(1));
    EXPECT_GE(Seen(index).differs_since.value_or(cluster_.now()),
              cluster_.now() - absl::Minutes(1));
  }
}

TEST_F(ReplicaAgreementTest, DamageThatNobodyCanHealIsNoAgreement) {
  cluster_.Run(absl::Seconds(3));
  cluster_.Isolate(1, true);
  cluster_.Put(0, "key", "value");
  cluster_.Run(absl::Seconds(3));
  const absl::Time cut_at = cluster_.now();
  // The record is never handed out, as if it could not be read.
  cluster_.interceptor =
      [](size_t, size_t,
         const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (const auto* fetch = std::get_if<FetchRecordsRequest>(&request); fetch != nullptr) {
      return PeerResponse(FetchRecordsResponse{
          .records = {}, .handled_count = static_cast<uint32_t>(fetch->key_ids.size())});
    }
    if (std::holds_alternative<PushRecordsRequest>(request)) {
      return PeerResponse(PushRecordsResponse{.applied_count = 0, .held_back_count = 1});
    }
    return absl::nullopt;
  };
  cluster_.Isolate(1, false);
  cluster_.Run(absl::Minutes(2));
  for (size_t index = 0; index < 2; ++index) {
    EXPECT_LE(Seen(index).last_agreed_at, cut_at);
    EXPECT_LE(Seen(index).differs_since, cut_at + absl::Seconds(5));
  }
}

}  // namespace
}  // namespace slipstream::node
