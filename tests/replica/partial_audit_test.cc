// Regular audits under a load that keeps the trees unsettled.

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/marks/audit.h"
#include "gtest/gtest.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_messages.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

constexpr int kKeyCount = 4000;
constexpr int kAuditsPerPass = 8;
constexpr absl::Duration kInterval = absl::Milliseconds(50);

ReplicaOptions WithSmallAudits() {
  ReplicaOptions options = ReplicaCluster::DefaultOptions();
  options.gossip_interval = kInterval;
  options.audit_entries_max = kKeyCount / kAuditsPerPass;
  return options;
}

class PartialAuditTest : public testing::Test {
 protected:
  PartialAuditTest() {
    cluster_.Run(absl::Seconds(5));
    cluster_.hashes = false;
    cluster_.interceptor = [this](size_t, size_t to, const PeerRequest& request) {
      if (std::holds_alternative<ExchangeRootsRequest>(request)) cluster_.Put(to, "busy", "v");
      if (const auto* const step = std::get_if<merkle::ReconcileRequest>(&request)) {
        const bool is_of_root = !step->subtrees.empty() && step->subtrees[0].prefix.bit_count == 0;
        ++(is_of_root ? whole_count_ : lower_step_count_);
      }
      return absl::nullopt;
    };
    Load(gossip::Audit::kIntervals / 2);
    whole_count_ = lower_step_count_ = 0;
  }

  void Load(int interval_count) {
    for (int interval = 0; interval < interval_count; ++interval) {
      for (int count = 0; count < 200; ++count)
        cluster_.Put(0, absl::StrCat(++put_count_ % kKeyCount), "v");
      cluster_.Run(kInterval);
    }
  }

  // Node 1 covers this write without having it, as after a fault of the program.
  void Lose(absl::string_view key) {
    cluster_.at(1).store().ledger().Raise(cluster_.Put(0, key, "v").versions[0]);
    const ReplicaCluster::Interceptor usual = std::exchange(
        cluster_.interceptor,
        [](size_t, size_t,
           const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
          if (!std::holds_alternative<PushRecordsRequest>(request)) return absl::nullopt;
          return absl::UnavailableError("lost");
        });
    cluster_.Step();
    cluster_.interceptor = usual;
    ASSERT_EQ(cluster_.Get(1, key), absl::nullopt);
  }

  uint64_t CountFaults(size_t index) { return cluster_.at(index).store().faults().report().count; }

  ReplicaCluster cluster_{2, WithSmallAudits()};
  int put_count_ = 0;
  int whole_count_ = 0;
  int lower_step_count_ = 0;
};

TEST_F(PartialAuditTest, SoundNodesCompareOnlyPartsAndAgreeWhenTheLoadEnds) {
  Load(2 * gossip::Audit::kIntervals);
  EXPECT_GT(lower_step_count_, 0);
  EXPECT_EQ(whole_count_, 0);
  cluster_.interceptor = nullptr;
  cluster_.hashes = true;
  cluster_.Run(absl::Seconds(3));
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_EQ(CountFaults(0) + CountFaults(1), 0);
}

TEST_F(PartialAuditTest, AFaultIsFoundWithinAPass) {
  Lose("lost");
  for (int left = (kAuditsPerPass + 2) * gossip::Audit::kIntervals; CountFaults(1) == 0; --left) {
    ASSERT_GT(left, 0);
    ASSERT_EQ(whole_count_, 0);
    Load(1);
  }
  EXPECT_EQ(cluster_.Get(1, "lost"), "v");
}

TEST_F(PartialAuditTest, OneFaultLeadsToAllOthers) {
  constexpr int kLostCount = 50;
  for (int number = 0; number < kLostCount; ++number) Lose(absl::StrCat("lost", number));
  Load(2 * gossip::Audit::kIntervals);
  EXPECT_EQ(CountFaults(1), kLostCount);
}

}  // namespace
}  // namespace slipstream::node
