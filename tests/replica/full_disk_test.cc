// A member whose disk has filled before those of the others, so that it lacks some of their keys.

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gtest/gtest.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_messages.h"
#include "node/store/disk_watch.h"
#include "tests/replica/marks_fixture.h"

namespace slipstream::node {
namespace {

class FullDiskTest : public MarksFixture {
 protected:
  static constexpr size_t kFull = 2;

  FullDiskTest() {
    Put(0, "old");
    Rest();
    Fill();
  }

  // Gives each of the large keys a new value.
  void Fill() {
    // The small files fit, but no further segment.
    cluster_.disk(kFull).set_capacity_bytes(cluster_.disk(kFull).used_bytes() + (1 << 20));
    std::string value(20'000, '\0');
    for (size_t index = 0; index < 500; ++index) {
      for (char& each : value) each = static_cast<char>(rng_.Next());
      Put(0, absl::StrCat("large", index), value);
      cluster_.Step();
    }
    Rest();
  }

  void GiveRoom() {
    cluster_.disk(kFull).set_capacity_bytes(UINT64_MAX);
    ASSERT_OK(cluster_.at(kFull).engine().Maintain());
    cluster_.at(kFull).store().disk().Look(DiskWatch::Space::kEnough);
  }
  uint64_t failure_count() { return cluster_.at(kFull).repair_stats().failed_repair_count; }

  base::Random rng_{1};
};

TEST_F(FullDiskTest, ACatchUpTakesTheDeletesOfItsKeysFromBehindWhatDoesNotFit) {
  ASSERT_EQ(cluster_.Get(kFull, "large499"), absl::nullopt);
  cluster_.Isolate(kFull, true);
  cluster_.Delete(0, "large499");
  const base::Version deleted = cluster_.Delete(0, "old").versions[0];
  Rest();
  cluster_.Isolate(kFull, false);
  cluster_.Run(absl::Seconds(20));
  EXPECT_EQ(cluster_.Get(kFull, "old"), absl::nullopt);
  EXPECT_FALSE(Covers(kFull, deleted));

  GiveRoom();
  cluster_.Run(absl::Seconds(20));
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_TRUE(Covers(kFull, deleted));
}

TEST_F(FullDiskTest, ACatchUpStopsFetchingTheKeysThatItHasNoRoomFor) {
  size_t record_count = 0;
  cluster_.observer = [&](size_t from, size_t, const PeerRequest&, PeerResponse& response) {
    const auto* const fetched = std::get_if<FetchRecordsResponse>(&response);
    if (from == kFull && fetched != nullptr) record_count += fetched->records.size();
  };
  const uint64_t count_before = failure_count();
  cluster_.Run(absl::Seconds(20));
  ASSERT_GT(failure_count(), count_before);
  // It lacks over 300, and one answer holds a megabyte.
  EXPECT_LT(record_count / (failure_count() - count_before), 150);
}

TEST_F(FullDiskTest, ALongSearchInVainIsFollowedByARestThatEndsWithRoom) {
  // Audits have pauses of their own.
  cluster_.interceptor =
      [](size_t, size_t,
         const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (!std::holds_alternative<merkle::ReconcileRequest>(request)) return absl::nullopt;
    return absl::AbortedError("no audit");
  };
  cluster_.at(kFull).store().disk().Look(DiskWatch::Space::kNone);
  cluster_.HoldWorkers(kFull, true);
  cluster_.Run(absl::Seconds(20));
  cluster_.HoldWorkers(kFull, false);
  Rest();
  cluster_.deliveries.clear();
  cluster_.Run(absl::Seconds(30));
  EXPECT_EQ(CountCalls<FetchRecordsRequest>(), 0);

  GiveRoom();
  Rest();
  EXPECT_TRUE(cluster_.Converged());
}

TEST_F(FullDiskTest, ItIsKnownToLackNewValuesThoughItHasAsManyKeys) {
  GiveRoom();
  cluster_.Run(absl::Seconds(20));
  ASSERT_TRUE(cluster_.Converged());
  Fill();
  cluster_.at(kFull).store().disk().Look(DiskWatch::Space::kNone);
  cluster_.Run(absl::Seconds(20));
  ASSERT_EQ(cluster_.at(kFull).tree().leaf_count(), cluster_.at(0).tree().leaf_count());
  EXPECT_EQ(cluster_.service(kFull).Read().lag(), Shortfall::kCatchingUp);
}

}  // namespace
}  // namespace slipstream::node
