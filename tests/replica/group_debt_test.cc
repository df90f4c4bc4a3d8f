// What the active node of a Redis group owes at once, where any other node would have a grace.

#include <cstdint>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/condition.h"
#include "gossip/groups/group_news.h"
#include "gossip/groups/group_standing.h"
#include "gossip/marks/debt_kind.h"
#include "gtest/gtest.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_messages.h"
#include "node/redis/group/group.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

// The node 2 is in a group, and no push or repair brings it anything.
class GroupDebtTest : public testing::Test {
 protected:
  static constexpr absl::Duration kDownAfter = absl::Seconds(1);

  GroupDebtTest() {
    cluster_.Run(absl::Seconds(5));
    cluster_.interceptor = [](size_t from, size_t to, const PeerRequest& request) {
      const bool spreads = std::holds_alternative<ListChangesRequest>(request) ||
                           std::holds_alternative<merkle::ReconcileRequest>(request) ||
                           std::holds_alternative<PushRecordsRequest>(request);
      absl::optional<absl::StatusOr<PeerResponse>> answer;
      if (spreads && (from == 2 || to == 2)) answer.emplace(absl::DeadlineExceededError("late"));
      return answer;
    };
  }

  absl::Duration Now() const { return cluster_.now() - absl::UnixEpoch(); }
  gossip::DebtKind Kind() { return cluster_.at(2).DebtAt(cluster_.now()); }

  void Tick() {
    group_->Tick();
    cluster_.Run(absl::Milliseconds(50));
  }

  void TakeOver() {
    group_.emplace(
        "site", kDownAfter,
        redis::Group::Parts{.service = &cluster_.service(2),
                            .news = &news_,
                            .now = [this] { return Now(); },
                            .wake = [] {},
                            .find_conditions = [] { return std::vector<gossip::Condition>(); },
                            .describe = [](gossip::GroupStanding&) {}});
    for (int count = 0; count < 30 && !group_->is_active(); ++count) Tick();
    ASSERT_TRUE(group_->is_active());
  }

  base::Version WriteAtAnotherNode() {
    cluster_.Put(0, "k", "1");
    cluster_.Run(absl::Milliseconds(50));
    return {cluster_.at(0).engine().last_hlc(), cluster_.at(0).engine().actor()};
  }

  ReplicaCluster cluster_{3};
  gossip::GroupNews news_;
  absl::optional<redis::Group> group_;
};

TEST_F(GroupDebtTest, ATakeoverOwesWhatTheMembersHave) {
  WriteAtAnotherNode();
  ASSERT_EQ(Kind(), gossip::DebtKind::kNone);
  TakeOver();
  EXPECT_EQ(Kind(), gossip::DebtKind::kHard);
}

TEST_F(GroupDebtTest, TheActiveNodeOwesTheLastWriteOfAMate) {
  TakeOver();
  const base::Version written = WriteAtAnotherNode();
  ASSERT_EQ(Kind(), gossip::DebtKind::kNone);
  const gossip::GroupStanding mate{.group = "site",
                                   .node_id = cluster_.at(0).store().node_id(),
                                   .run = static_cast<uint64_t>(written.actor),
                                   .sequence = 1,
                                   .down_after = kDownAfter,
                                   .last_write = written};
  news_.Take({mate}, Now());
  Tick();
  EXPECT_EQ(Kind(), gossip::DebtKind::kHard);
}

}  // namespace
}  // namespace slipstream::node
