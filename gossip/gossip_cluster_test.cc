// Several nodes' Gossip together: one difference has one repair, however long that takes.

#include <cstddef>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/digest.h"
#include "base/random.h"
#include "gmock/gmock.h"
#include "gossip/gossip.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

using testing::ElementsAre;
using testing::Pair;
using testing::SizeIs;

constexpr absl::Duration kLong = absl::Minutes(1);

// Node i is the peer i of all, and has the node_id i + 1. No audit ends by itself.
class GossipClusterTest : public testing::Test {
 protected:
  // Lets the nodes meet with the root "empty", then gives them `roots`.
  void Start(const std::vector<std::string>& roots) {
    std::vector<Contact> contacts;
    while (nodes_.size() < roots.size()) {
      contacts.push_back({.endpoint = absl::StrCat("node", nodes_.size())});
      nodes_.push_back({.node_id = nodes_.size() + 1, .root = base::Sha256("empty")});
    }
    for (size_t node = 0; node < roots.size(); ++node)
      gossips_.emplace_back(contacts, GossipOptions(), &rng_);
    RunFor(absl::Seconds(2));
    for (size_t node = 0; node < roots.size(); ++node)
      nodes_[node].root = base::Sha256(roots[node]);
  }

  NodeSummary SummaryOf(size_t node) const {
    NodeSummary summary = nodes_[node];
    if (tells_repairs_) summary.repairs_with = gossips_[node].RepairsWith();
    return summary;
  }

  void RunFor(absl::Duration duration) {
    for (const absl::Time end = now_ + duration; now_ < end; now_ += absl::Milliseconds(10)) {
      for (size_t from = 0; from < nodes_.size(); ++from) {
        for (const std::string& endpoint : gossips_[from].Tick(now_)) {
          Exchange(from, endpoint.back() - '0');
        }
      }
    }
  }

  // As between replicas, the answer is made before the one that was asked thinks about an audit.
  void Exchange(size_t from, size_t to) {
    const NodeSummary question = SummaryOf(from);
    const NodeSummary answer = SummaryOf(to);
    Note(to, from, gossips_[to].OnHeard(question, answer, now_));
    gossips_[from].OnExchanged(absl::StrCat("node", to), answer, question, now_);
    if (to == from) return;
    Note(from, to, gossips_[from].Compare(answer.node_id, Remedy::kAudit, question, now_));
  }

  void Note(size_t node, size_t peer, AuditAction action) {
    if (action == AuditAction::kBegin) begun_.emplace_back(node, peer);
    if (action == AuditAction::kDrop) dropped_.emplace_back(node, peer);
  }

  absl::Time now_ = absl::FromUnixSeconds(1'000'000);
  base::Random rng_{1};
  bool tells_repairs_ = true;
  std::vector<NodeSummary> nodes_;
  std::deque<Gossip> gossips_;
  std::vector<std::pair<size_t, size_t>> begun_;  // By whom, with whom.
  std::vector<std::pair<size_t, size_t>> dropped_;
};

TEST_F(GossipClusterTest, ALongRepairIsNotTakenForNeglect) {
  Start({"loaded", "empty"});
  RunFor(kLong);
  EXPECT_THAT(begun_, ElementsAre(Pair(0, 1)));
}

TEST_F(GossipClusterTest, OfTwoWhoseTreesSettleOneBegins) {
  Start({"loaded", "half loaded"});
  for (NodeSummary& node : nodes_) node.settling = true;
  RunFor(kLong);
  EXPECT_THAT(begun_, SizeIs(1));
}

TEST_F(GossipClusterTest, WhoHasRepairedGoesOnAlone) {
  Start({"loaded", "empty"});
  RunFor(kLong);
  // The smaller one fails until the greater one steps in.
  for (int round = 0; round < 10 && begun_.back().first == 0; ++round) {
    gossips_[0].OnAuditEnded(nodes_[1].node_id, AuditOutcome::kFailed, now_);
    RunFor(kLong);
  }
  ASSERT_THAT(begun_.back(), Pair(1, 0));
  begun_.clear();
  gossips_[1].OnAuditEnded(nodes_[0].node_id, AuditOutcome::kRepaired, now_);
  RunFor(kLong);
  EXPECT_THAT(begun_, ElementsAre(Pair(1, 0)));
}

TEST_F(GossipClusterTest, UnderConstantWritesBothSidesGetTheirTurn) {
  Start({"one", "other"});
  std::vector<absl::Time> ended_at(2, now_);
  for (int step = 0; step < 3000; ++step) {
    for (NodeSummary& node : nodes_) node.root = base::Sha256(absl::StrCat(node.node_id, step));
    RunFor(absl::Milliseconds(100));
    for (const auto& [node, peer] : std::exchange(begun_, {})) {
      gossips_[node].OnAuditEnded(nodes_[peer].node_id, AuditOutcome::kRepaired, now_);
      ended_at[node] = now_;
    }
    ASSERT_THAT(ended_at, testing::Each(testing::Gt(now_ - absl::Seconds(45))));
  }
}

TEST_F(GossipClusterTest, ANodeIsFilledByOneOfThoseThatAgree) {
  Start({"empty", "empty", "other"});
  RunFor(kLong);
  EXPECT_THAT(begun_, ElementsAre(Pair(0, 2)));
}

TEST_F(GossipClusterTest, OfTwoThatHaveBothBegunTheGreaterGivesWay) {
  Start({"loaded", "empty"});
  tells_repairs_ = false;
  RunFor(kLong);
  tells_repairs_ = true;
  RunFor(kLong);
  EXPECT_THAT(begun_, ElementsAre(Pair(0, 1), Pair(1, 0)));
  EXPECT_THAT(dropped_, ElementsAre(Pair(1, 0)));
}

}  // namespace
}  // namespace slipstream::gossip
