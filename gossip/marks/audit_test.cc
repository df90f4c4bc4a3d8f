#include "gossip/marks/audit.h"

#include <cstdint>

#include "absl/time/time.h"
#include "base/check.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/peer_table.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

constexpr uint64_t kOwnId = 1;
constexpr absl::Duration kInterval = absl::Seconds(1);

// The peer can call this node, and has a write under way at each exchange.
class AuditTest : public testing::Test {
 protected:
  // Returns after how many exchanges the trees are to be compared; 0 if not within `count`.
  int ExchangesUntilTree(int count) {
    const Heartbeat theirs{.heads = {{5, base::ActorId{2}}},
                           .others = {{.node_id = kOwnId, .is_reachable = true}}};
    for (int number = 1; number <= count; ++number) {
      now_ += kInterval;
      const Audit::Verdict verdict =
          audit_.Judge({}, theirs, peer_marks_, ledger_, now_, kInterval);
      SLIP_CHECK(verdict.is_traffic);
      if (verdict.needs_tree) return number;
    }
    return 0;
  }

  Ledger ledger_;
  PeerTable members_;
  const PeerMarks peer_marks_{kOwnId, &members_, &ledger_, {}};
  Audit audit_;
  absl::Time now_ = absl::UnixEpoch();
};

TEST_F(AuditTest, AFailedExchangeDoesNotPutOffTheComparison) {
  ASSERT_EQ(ExchangesUntilTree(Audit::kIntervals / 2), 0);
  audit_.OnExchangeFailed();
  EXPECT_EQ(ExchangesUntilTree(Audit::kIntervals), Audit::kIntervals / 2 + 1);
}

TEST_F(AuditTest, APeerThatWasLongAwayMayCatchUpFirst) {
  ASSERT_EQ(ExchangesUntilTree(1), 0);
  audit_.OnExchangeFailed();
  now_ += 2 * Audit::kIntervals * kInterval;
  EXPECT_EQ(ExchangesUntilTree(Audit::kIntervals), Audit::kReturnIntervals + 1);
}

}  // namespace
}  // namespace slipstream::gossip
