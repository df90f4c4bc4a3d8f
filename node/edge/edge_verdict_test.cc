#include "node/edge/edge_verdict.h"

#include <string>

#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

const absl::Time kNow = absl::FromUnixSeconds(1'800'000'000);

class EdgeVerdictTest : public testing::Test {
 protected:
  EdgeVerdictTest() {
    edge_.set_connected(true);
    edge_.set_agrees(true);
    mirror_.set_phase(v1::MIRROR_PHASE_FOLLOWING);
    hub_.root.emplace();
    hub_.quiet_since = kNow - absl::Seconds(1);
  }

  void Confirm(absl::Duration ago) { mirror_.set_confirmed_at_ms(absl::ToUnixMillis(kNow - ago)); }

  v1::EdgeStatus Judge() const {
    v1::EdgeStatus edge = edge_;
    JudgeEdge([this](const std::string&, RootNeed) { return hub_; }, kNow, edge);
    return edge;
  }

  v1::EdgeStatus edge_;
  v1::MirrorStatus& mirror_ = *edge_.mutable_report()->add_mirrors();
  PrefixRoot hub_;
};

TEST_F(EdgeVerdictTest, TakesOnlyThePresentRootForAgreement) {
  mirror_.set_root(std::string(hub_.root->digest.view()));
  EXPECT_EQ(Judge().state(), v1::EDGE_STATE_AGREES);
  mirror_.set_root("an earlier one");
  Confirm(absl::Seconds(2));
  EXPECT_EQ(Judge().state(), v1::EDGE_STATE_BEHIND);
  EXPECT_FALSE(Judge().agrees());
}

TEST_F(EdgeVerdictTest, ABusyDownloadAgreesAsOfAMomentWhileThatIsRecent) {
  Confirm(absl::Seconds(3));
  EXPECT_EQ(Judge().state(), v1::EDGE_STATE_AGREES);
  EXPECT_LE(Judge().report().mirrors(0).agreed_at_ms(), mirror_.confirmed_at_ms());
  Confirm(absl::Seconds(30));
  EXPECT_EQ(Judge().state(), v1::EDGE_STATE_BEHIND);
}

TEST_F(EdgeVerdictTest, AWrongRootOfAQuietPrefixRefutesTheEdgeInBothDirections) {
  mirror_.set_root("another one");
  Confirm(absl::ZeroDuration());
  hub_.quiet_since = kNow - absl::Hours(1);
  for (const bool uploads : {false, true}) {
    mirror_.set_uploads(uploads);
    EXPECT_EQ(Judge().state(), v1::EDGE_STATE_BEHIND) << uploads;
  }
}

TEST_F(EdgeVerdictTest, AnUploadAgreesOnlyAsOfItsLastWordAndItsOldestWaitingWrite) {
  mirror_.set_uploads(true);
  edge_.set_seen_at_ms(absl::ToUnixMillis(kNow - absl::Minutes(1)));
  const uint64_t agreed_at_ms = Judge().report().mirrors(0).agreed_at_ms();
  EXPECT_LE(agreed_at_ms, edge_.seen_at_ms());
  edge_.mutable_report()->set_clock_ms(9000);
  mirror_.set_waiting_key_count(1);
  mirror_.set_waiting_since_ms(1000);
  EXPECT_EQ(Judge().report().mirrors(0).agreed_at_ms(), agreed_at_ms - 8000);
}

TEST_F(EdgeVerdictTest, AnEdgeWithoutAReportIsUnchecked) {
  edge_.clear_report();
  EXPECT_EQ(Judge().state(), v1::EDGE_STATE_UNCHECKED);
  edge_.set_problem("the upload of \"a/\" is stopped: this disk is new");
  EXPECT_EQ(Judge().state(), v1::EDGE_STATE_HELD_UP);
  edge_.set_connected(false);
  EXPECT_EQ(Judge().state(), v1::EDGE_STATE_AWAY);
}

}  // namespace
}  // namespace slipstream::node
