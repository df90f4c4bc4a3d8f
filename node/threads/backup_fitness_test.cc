#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/backup/if_behind.h"
#include "node/replica/own_conditions.h"
#include "node/testing/replica_cluster.h"
#include "node/threads/snapshot_saver.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using ::testing::HasSubstr;

class BackupProblemTest : public testing::Test {
 protected:
  absl::Status Check(size_t index) { return CheckFitForBackup(cluster_.at(index), cluster_.now()); }

  // Cuts node 2 off for `away`, in which it misses `key_count` keys. Returns the first problem that
  // it has while it catches up.
  absl::Status CheckOnReturn(absl::Duration away, uint64_t key_count) {
    cluster_.Run(absl::Seconds(5));
    cluster_.Isolate(2, true);
    for (uint64_t i = 0; i < key_count; ++i) cluster_.Put(0, absl::StrCat("key", i), "v");
    cluster_.Run(away);
    cluster_.Isolate(2, false);
    absl::Status problem;
    cluster_.observer = [&](size_t, size_t, const PeerRequest&, const PeerResponse&) {
      problem.Update(Check(2));
      EXPECT_OK(Check(0));
    };
    cluster_.Run(absl::Seconds(20));
    cluster_.observer = nullptr;
    EXPECT_TRUE(cluster_.Converged());
    EXPECT_OK(Check(2));
    return problem;
  }

  ReplicaCluster cluster_{3};
};

TEST_F(BackupProblemTest, ANodeAloneHasNone) {
  ReplicaCluster alone(1);
  alone.Step();
  EXPECT_OK(CheckFitForBackup(alone.at(0), alone.now()));
}

TEST_F(BackupProblemTest, ANewClusterHasNoneOnceItHasMet) {
  cluster_.Step();
  for (size_t index = 0; index < 3; ++index) EXPECT_OK(Check(index));
}

TEST_F(BackupProblemTest, ANodeWithADisputedClockHasOne) {
  cluster_.Run(absl::Seconds(5));
  cluster_.SetClock(2, absl::Hours(2));
  cluster_.Run(absl::Seconds(5));
  EXPECT_THAT(Check(2), StatusIs(absl::StatusCode::kUnavailable, HasSubstr("its clock")));
  EXPECT_OK(Check(0));
}

TEST_F(BackupProblemTest, AMemberWhosePeersAreDownHasNoneEvenAfterARestart) {
  // A crash before the first record looks like the loss of all.
  cluster_.Put(0, "key", "v");
  cluster_.Run(absl::Seconds(5));
  for (size_t index = 0; index < 3; ++index) cluster_.Kill(index);
  cluster_.Start(0);
  cluster_.Run(2 * kBehindTimeMax);
  EXPECT_OK(Check(0));
}

TEST_F(BackupProblemTest, AMemberWithANewDiskHasOneUntilItHasCaughtUp) {
  cluster_.Put(0, "key", "v");
  cluster_.Run(absl::Seconds(5));
  cluster_.Kill(2);
  cluster_.PutBack(2, std::make_unique<storage::MemoryFileSystem>());
  cluster_.Isolate(2, true);
  cluster_.Start(2);
  cluster_.Run(absl::Seconds(20));
  EXPECT_THAT(Check(2), StatusIs(absl::StatusCode::kUnavailable, HasSubstr("new data directory")));
  EXPECT_EQ(base::ReasonOf(Check(2)), kReasonNodeBehind);
  cluster_.Isolate(2, false);
  cluster_.Run(absl::Seconds(20));
  EXPECT_OK(Check(2));
}

TEST_F(BackupProblemTest, AMemberThatHasMissedMuchForLongIsFarBehind) {
  EXPECT_THAT(CheckOnReturn(2 * kBehindTimeMax, 2 * kBehindKeysMax),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("far behind")));
}

TEST_F(BackupProblemTest, AMemberThatHasMissedABurstIsCatchingUp) {
  EXPECT_THAT(CheckOnReturn(kBehindTimeMax / 4, 2 * kBehindKeysMax),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("catching up")));
}

TEST_F(BackupProblemTest, SoIsOneThatHasMissedAFewKeys) {
  EXPECT_THAT(CheckOnReturn(2 * kBehindTimeMax, kBehindKeysMax / 4),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("catching up")));
}

}  // namespace
}  // namespace slipstream::node
