// The state transfer of a replica whose sources lose their disks while it lasts.

#include <cstddef>
#include <set>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/testing/status_matchers.h"
#include "gossip/marks/level.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "node/replica/epoch_view.h"
#include "node/testing/replica_cluster.h"
#include "tests/replica/epoch_fixture.h"

namespace slipstream::node {
namespace {

class TransferTest : public EpochFixture {
 protected:
  TransferTest() : EpochFixture(3, ReplicaCluster::DefaultOptions()) {}

  // Only these calls, {from, to}, move or compare records, and nothing is pushed to node 0. Gossip
  // and epochs go on between all.
  void AllowOnly(const std::set<std::pair<size_t, size_t>>& links) {
    cluster_.interceptor =
        [links](size_t from, size_t to,
                const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
      const bool is_gossip = std::holds_alternative<ExchangeRootsRequest>(request) ||
                             std::holds_alternative<AskStandingRequest>(request) ||
                             std::holds_alternative<ChooseEpochRequest>(request);
      const bool pushes_to_first = to == 0 && std::holds_alternative<PushRecordsRequest>(request);
      if (is_gossip || (links.contains({from, to}) && !pushes_to_first)) return absl::nullopt;
      return absl::StatusOr<PeerResponse>(absl::ResourceExhaustedError("too busy"));
    };
  }
};

TEST_F(TransferTest, VotersThatWereEmptyAtDifferentTimesAreNotAllVoters) {
  AllowOnly({{1, 2}});
  ASSERT_OK(PutAt(1, "k", gossip::Level::kQuorum));

  // Node 0 catches up from node 2 while that is empty.
  AllowOnly({{0, 2}});
  Wipe(2);
  Rest();
  // Node 2 gets the write back.
  AllowOnly({{2, 0}, {2, 1}});
  Rest();
  ASSERT_EQ(ViewOf(2).phase, MemberPhase::kReady);
  // Node 0 catches up from node 1 while that is empty.
  AllowOnly({{0, 1}});
  Wipe(1);
  Rest();
  ASSERT_EQ(cluster_.Get(0, "k"), absl::nullopt);
  EXPECT_EQ(cluster_.at(0).store().members().file().ready_in, 1) << "it was ready without k";

  cluster_.interceptor = nullptr;
  Rest();
  EXPECT_OK(PutAt(0, "later", gossip::Level::kAll));
  EXPECT_EQ(cluster_.Get(0, "k"), "v");
}

}  // namespace
}  // namespace slipstream::node
