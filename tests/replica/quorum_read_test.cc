// A read above the level ONE, call by call.
#include "node/service/quorum_read.h"

#include <cstddef>
#include <memory>
#include <set>
#include <variant>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using testing::HasSubstr;

enum class Fault { kSilence, kError };

// Node 0 reads. No push is sent, so each write stays where it was made.
class QuorumReadTest : public testing::TestWithParam<Fault> {
 protected:
  QuorumReadTest() { cluster_.Run(absl::Seconds(5)); }

  // The peers in `failing` tell their versions, in the order of their numbers, and nothing more.
  absl::optional<QuorumRead::Outcome> Read(const std::set<size_t>& failing) {
    const auto read = *QuorumRead::Begin(cluster_.at(0), {.keys = {"k"}, .bytes_max = 1 << 20});
    Outbox outbox;
    absl::optional<QuorumRead::Outcome> outcome = read->Start(cluster_.now(), outbox);
    for (size_t next = 0; !outcome.has_value() && next < outbox.calls.size(); ++next) {
      const PeerCall call = outbox.calls[next];
      const size_t to = ReplicaCluster::IndexOf(call.endpoint);
      absl::StatusOr<PeerResponse> response = absl::UnavailableError("gone");
      if (std::holds_alternative<ReadVersionsRequest>(call.request) || !failing.contains(to)) {
        storage::Lsn lsn = 0;
        response =
            cluster_.at(to).Answer(call.request, cluster_.now(), &lsn, cluster_.at(0).caller());
      } else if (GetParam() == Fault::kSilence) {
        continue;
      }
      outcome = read->OnReply(call.call_id, response, cluster_.now(), outbox);
    }
    return outcome;
  }

  void ExpectValue(const absl::optional<QuorumRead::Outcome>& outcome, absl::string_view value) {
    ASSERT_TRUE(outcome.has_value());
    ASSERT_OK(*outcome);
    EXPECT_EQ((*outcome)->front().value, value);
    EXPECT_EQ(cluster_.Get(0, "k"), value);
    EXPECT_EQ(cluster_.Get(2, "k"), value);
  }

  ReplicaCluster cluster_{3};
};

TEST_P(QuorumReadTest, WritesBackToAnotherPeerThanTheFirstThatAnswered) {
  cluster_.Put(0, "k", "v");
  ExpectValue(Read({1}), "v");
}

TEST_P(QuorumReadTest, DoesWithoutAVersionThatOnlyTheFailingPeerHas) {
  cluster_.Put(2, "k", "of the majority");
  cluster_.Put(1, "k", "older");
  cluster_.Put(1, "k", "newer");
  ExpectValue(Read({1}), "of the majority");
}

TEST_P(QuorumReadTest, ReturnsNothingThatIsOnAMinority) {
  cluster_.Put(0, "k", "v");
  const absl::optional<QuorumRead::Outcome> outcome = Read({1, 2});
  ASSERT_EQ(outcome.has_value(), GetParam() == Fault::kError);
  if (!outcome.has_value()) return;
  EXPECT_THAT(*outcome, StatusIs(absl::StatusCode::kUnavailable, HasSubstr("needs node2: gone")));
}

INSTANTIATE_TEST_SUITE_P(, QuorumReadTest, testing::Values(Fault::kSilence, Fault::kError));

}  // namespace
}  // namespace slipstream::node
