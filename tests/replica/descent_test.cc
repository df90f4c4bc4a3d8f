// A catch-up with stale marks and nearly all the data: it descends the trees, and still gives
// marks.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/marks/audit.h"
#include "gtest/gtest.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica.h"
#include "node/store/repair_view.h"
#include "node/store/scope.h"
#include "node/testing/replica_cluster.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

constexpr int kKeyCount = 4000;

// Returns a key that the first entries of a list do not reach.
std::string KeyBeyondSample(absl::string_view stem) {
  for (int number = 0;; ++number) {
    std::string key = absl::StrCat(stem, number);
    if (base::KeyIdOf(key).shard() >= 128) return key;
  }
}

// Two nodes agree on kKeyCount keys. Node 1 is down, and has lost its marks.
class DescentTest : public testing::Test {
 protected:
  DescentTest() {
    Rest();
    Load(0, "key", kKeyCount);
    Rest();
    LoseMarks(1);
    cluster_.observer = [this](size_t from, size_t, const PeerRequest& request,
                               PeerResponse& response) {
      if (from == 1) OnAnswer(request, response);
    };
  }

  void Rest() { cluster_.Run(absl::Seconds(5)); }
  void Load(size_t index, absl::string_view stem, int count) {
    for (int number = 0; number < count; ++number)
      cluster_.Put(index, absl::StrCat(stem, number), "v");
  }
  void LoseMarks(size_t index) {
    cluster_.Kill(index);
    ASSERT_OK(cluster_.disk(index).Remove("data/marks"));
    Rest();
  }
  void Return() {
    cluster_.Start(1);
    Rest();
  }

  void OnAnswer(const PeerRequest& request, PeerResponse& response) {
    if (change_answer_) change_answer_(response);
    if (std::holds_alternative<merkle::ReconcileRequest>(request)) ++step_count_;
    if (const auto* list = std::get_if<ListChangesResponse>(&response)) {
      listed_count_ += list->page.entries.size();
    }
  }

  base::Version VersionAt(size_t index, absl::string_view key) {
    return cluster_.at(index).store().VersionOf(base::KeyIdOf(key));
  }
  bool Covers(const base::Version& version) {
    return cluster_.at(1).store().ledger().Covers({version});
  }
  size_t sample_count() { return cluster_.at(0).options().sample_count; }

  ReplicaCluster cluster_{2};
  std::function<void(PeerResponse&)> change_answer_;
  size_t listed_count_ = 0;  // For node 1,
  size_t step_count_ = 0;    // and of its descents.
};

TEST_F(DescentTest, FindsAFewKeysWithoutListingTheRestAndGivesMarks) {
  const base::Version last = cluster_.Put(0, KeyBeyondSample("key"), "new").versions[0];
  Return();
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_TRUE(Covers(last));
  EXPECT_EQ(cluster_.at(1).VoteProblem(), "");
  EXPECT_EQ(listed_count_, sample_count());
  EXPECT_EQ(cluster_.at(1).repair_stats().received_record_count, 1);
}

TEST_F(DescentTest, TakesNoSecondSampleWhenItHasToBeginAgain) {
  const base::Version last = cluster_.Put(0, KeyBeyondSample("key"), "new").versions[0];
  size_t cuts_left = 2;
  cluster_.interceptor =
      [&](size_t from, size_t,
          const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    const auto* list = std::get_if<ListChangesRequest>(&request);
    if (from != 1 || list == nullptr || !list->descent.has_value() || cuts_left == 0) {
      return absl::nullopt;
    }
    --cuts_left;
    return ScopeChanged("this node is entering the epoch");
  };
  Return();
  EXPECT_EQ(cuts_left, 0);
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_TRUE(Covers(last));
  // Each new beginning lists one entry, with which the peer's marks come.
  EXPECT_EQ(listed_count_, sample_count() + 2);
}

TEST_F(DescentTest, ListsNoMoreWhenThePeerHasNoMarksEither) {
  cluster_.Put(0, KeyBeyondSample("key"), "new");
  ASSERT_OK(cluster_.at(0).engine().Flush(storage::Engine::FlushMode::kSync));
  LoseMarks(0);
  cluster_.Start(0);
  cluster_.Start(1);
  cluster_.Run(absl::Seconds(20));
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_TRUE(Covers(VersionAt(0, "key0")));
  // One round is for the vote, and another for the orphans.
  EXPECT_LE(listed_count_, 3 * sample_count());
}

TEST_F(DescentTest, GetsTheTombstonesThatNoDigestShows) {
  const std::string key = KeyBeyondSample("never there");
  const base::Version tombstone = cluster_.Delete(0, key).versions[0];
  Return();
  EXPECT_EQ(VersionAt(1, key), tombstone);
  EXPECT_EQ(listed_count_, sample_count() + 1);
}

TEST_F(DescentTest, GetsAKeyThatIsDeletedBeforeTheDescentAndPutAgainAfterIt) {
  const std::string key = KeyBeyondSample("never there");
  const base::Version tombstone = cluster_.Delete(0, key).versions[0];
  cluster_.interceptor =
      [&](size_t from, size_t,
          const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    const auto* list = std::get_if<ListChangesRequest>(&request);
    if (list != nullptr && list->descent.has_value()) cluster_.Put(0, key, "again");
    if (from == 1 && Covers(tombstone)) EXPECT_GE(VersionAt(1, key), tombstone);
    if (std::holds_alternative<PushRecordsRequest>(request)) return absl::UnavailableError("lost");
    return absl::nullopt;
  };
  Return();
  EXPECT_TRUE(Covers(tombstone));
}

TEST_F(DescentTest, GivesNoMarksIfThePeerHadAKeyInQuarantineMeanwhile) {
  change_answer_ = [](PeerResponse& response) {
    if (auto* step = std::get_if<merkle::ReconcileResponse>(&response)) step->is_partial = true;
  };
  Return();
  EXPECT_FALSE(Covers(VersionAt(0, "key0")));
  change_answer_ = nullptr;
  cluster_.Run(absl::Seconds(20));
  EXPECT_TRUE(Covers(VersionAt(0, "key0")));
}

TEST_F(DescentTest, IsNotMadeByANodeThatLacksMuch) {
  Load(0, "new", kKeyCount);
  Return();
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_EQ(step_count_, 0);
}

TEST_F(DescentTest, IsGivenUpWhenItCostsMoreThanTheList) {
  // As if this node had much that the peer lacks, which the sample cannot show.
  cluster_.response_bytes = [](const PeerResponse& response) {
    return std::holds_alternative<merkle::ReconcileResponse>(response) ? 1 << 20 : 0;
  };
  Load(0, "key", 20);
  Return();
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_EQ(step_count_, 1);
  EXPECT_EQ(listed_count_, kKeyCount);
}

TEST_F(DescentTest, AnAuditListsNoTombstoneThatTheMarksCover) {
  for (int number = 0; number < 500; ++number) cluster_.Delete(0, absl::StrCat("key", number));
  Return();
  // Each side has a write under way at each exchange, so that only the regular audits are made.
  cluster_.interceptor = [this](size_t, size_t to, const PeerRequest& request) {
    if (std::holds_alternative<ExchangeRootsRequest>(request)) cluster_.Put(to, "busy", "v");
    return absl::nullopt;
  };
  listed_count_ = step_count_ = 0;
  cluster_.Run(absl::Seconds(3 * gossip::Audit::kIntervals));
  EXPECT_GT(step_count_, 0);
  EXPECT_LT(listed_count_, 100);
}

TEST(RepairViewTest, ASubtreeThatCannotBeSettledAtOnceEqualsNoOtherNodes) {
  ReplicaCluster cluster(2);
  for (int number = 0; number < 40'000; ++number) {
    cluster.Put(0, absl::StrCat(number), "v");
    const auto record =
        cluster.at(0).engine().GetRecord(base::KeyIdOf(absl::StrCat(number)), nullptr);
    ASSERT_OK(cluster.at(1).engine().Apply({*record}, storage::Atomicity::kEach, cluster.now()));
  }
  RepairView one(&cluster.at(0).store());
  RepairView other(&cluster.at(1).store());
  const base::KeyPrefix sixteenth = base::MakePrefix({}, merkle::kChildBits);
  EXPECT_NE(one.DigestOf(sixteenth), other.DigestOf(sixteenth));
  ASSERT_TRUE(cluster.Converged());
  EXPECT_EQ(one.DigestOf(sixteenth), other.DigestOf(sixteenth));
}

}  // namespace
}  // namespace slipstream::node
