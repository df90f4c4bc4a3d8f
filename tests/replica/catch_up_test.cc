// Catch-up between replicas: what it moves, and what follows when it fails.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/marks/level.h"
#include "gtest/gtest.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_answer.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica.h"
#include "node/testing/replica_cluster.h"
#include "tests/replica/marks_fixture.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using gossip::Level;

using CatchUpTest = MarksFixture;

TEST_F(CatchUpTest, ACatchUpAsksASlowPeerForLess) {
  for (int index = 0; index < 500; ++index) Put(0, absl::StrCat("key", index));
  Rest();
  cluster_.interceptor =
      [](size_t, size_t,
         const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    const auto* fetch = std::get_if<FetchRecordsRequest>(&request);
    if (fetch == nullptr || fetch->key_ids.size() <= 10) return absl::nullopt;
    return absl::DeadlineExceededError("late");
  };
  Wipe(2);
  Rest();
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_EQ(cluster_.at(2).repair_stats().failed_repair_count, 0);
}

TEST_F(CatchUpTest, ACatchUpFetchesRecordsOfOneAgeTogether) {
  cluster_.Kill(2);
  std::vector<base::KeyId> oldest;
  for (size_t index = 0; index < kFetchKeyIdsMax + 100; ++index) {
    Put(0, absl::StrCat(index));
    if (index < kFetchKeyIdsMax) oldest.push_back(base::KeyIdOf(absl::StrCat(index)));
  }
  std::sort(oldest.begin(), oldest.end());
  Rest();
  std::vector<base::KeyId> first;
  cluster_.interceptor = [&](size_t, size_t, const PeerRequest& request) {
    const auto* fetch = std::get_if<FetchRecordsRequest>(&request);
    if (fetch != nullptr && first.empty()) first = fetch->key_ids;
    return absl::nullopt;
  };
  cluster_.Start(2);
  Rest();
  EXPECT_TRUE(first == oldest);
  EXPECT_TRUE(cluster_.Converged());
}

TEST_F(CatchUpTest, ARestartedNodeHasTheListedEntriesInMemoryBeforeItFetches) {
  constexpr size_t kCount = 2000;
  cluster_.Kill(2);
  cluster_.StartWith(2,
                     [](ReplicaOptions& options) { options.storage.checkpoint_bytes = 64 << 10; });
  for (size_t index = 0; index < kCount; ++index) Put(0, absl::StrCat(index));
  Rest();
  for (bool more = true; more;) {
    ASSERT_OK_AND_ASSIGN(more, cluster_.at(2).engine().Maintain());
  }
  cluster_.Kill(2);
  for (size_t index = 0; index < kCount; ++index) Put(0, absl::StrCat(index), "missed");
  Rest();
  absl::optional<uint64_t> hot_count;
  cluster_.interceptor = [&](size_t, size_t, const PeerRequest& request) {
    if (std::holds_alternative<FetchRecordsRequest>(request) && !hot_count.has_value()) {
      hot_count = cluster_.at(2).engine().stats().live_key_count;
    }
    return absl::nullopt;
  };
  cluster_.Start(2);
  ASSERT_LT(cluster_.at(2).engine().stats().live_key_count, kCount / 2);
  Rest();
  EXPECT_EQ(hot_count, kCount);
  EXPECT_TRUE(cluster_.Converged());
}

TEST_F(CatchUpTest, AMemberIsShownWithWhyItsCatchUpFails) {
  cluster_.interceptor =
      [](size_t, size_t to,
         const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (to != 0 || !std::holds_alternative<ListChangesRequest>(request)) return absl::nullopt;
    return absl::StatusOr<PeerResponse>(absl::ResourceExhaustedError("too busy"));
  };
  Wipe(2);
  Rest();
  EXPECT_THAT(cluster_.Seen(2, 0).repair_error, StatusIs(absl::StatusCode::kResourceExhausted));
  EXPECT_FALSE(LedgerOf(2).votes()) << "after a catch-up from node 1 alone";
  cluster_.interceptor = nullptr;
  cluster_.Run(absl::Seconds(20));
  EXPECT_OK(cluster_.Seen(2, 0).repair_error);
}

TEST_F(CatchUpTest, AFailedCatchUpIsForgottenWhenAnotherMemberHasHelped) {
  size_t refusal_count = 0;
  cluster_.interceptor =
      [&](size_t, size_t to,
          const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (to != 0 || !std::holds_alternative<ListChangesRequest>(request)) return absl::nullopt;
    ++refusal_count;
    return absl::StatusOr<PeerResponse>(absl::ResourceExhaustedError("too busy"));
  };
  Put(0, "so that node 2 has a log, and keeps its vote");
  Rest();
  cluster_.Kill(2);
  Put(0, "missed");
  Rest();
  cluster_.Start(2);
  Rest();
  ASSERT_GT(refusal_count, 0u);
  ASSERT_TRUE(cluster_.Converged());
  // As under load: node 0 tells of a write whose push is yet to come.
  base::Version under_way = Put(0, "k");
  cluster_.Step();
  ++under_way.hlc;
  LedgerOf(0).Raise(under_way);
  for (refusal_count = 0; refusal_count == 0; cluster_.Run(absl::Milliseconds(10))) {
    ASSERT_FALSE(cluster_.at(2).heartbeat().needs_repair);
  }
}

TEST_F(CatchUpTest, ACatchUpTakesNoListFromAnotherLifeOfItsPeer) {
  cluster_.interceptor =
      [](size_t, size_t,
         const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (!std::holds_alternative<ListChangesRequest>(request)) return absl::nullopt;
    return PeerResponse(ListChangesResponse{.actor = base::ActorId{7}});
  };
  Wipe(2);
  Rest();
  EXPECT_FALSE(LedgerOf(2).votes());
}

TEST_F(CatchUpTest, ACatchUpLeavesALatePeerTime) {
  // By the caller's epoch, as a new one ends a catch-up, and by the caller.
  std::map<std::pair<uint64_t, size_t>, std::vector<absl::Time>> asked_at;
  cluster_.interceptor =
      [&](size_t from, size_t,
          const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (!std::holds_alternative<ListChangesRequest>(request)) return absl::nullopt;
    asked_at[{cluster_.at(from).store().scope().epoch, from}].push_back(cluster_.now());
    return absl::StatusOr<PeerResponse>(absl::DeadlineExceededError("late"));
  };
  Wipe(2);
  Rest();
  const std::vector<absl::Time>& times = asked_at[{cluster_.at(2).store().scope().epoch, 2}];
  ASSERT_GE(times.size(), 2u);
  EXPECT_GE(times[1] - times[0], cluster_.at(2).options().gossip_interval / 2);
}

TEST_F(CatchUpTest, CatchUpMovesWhatChangedWithoutTheTree) {
  for (int index = 0; index < 2000; ++index) Put(0, absl::StrCat("key", index));
  Rest();
  cluster_.Kill(2);
  Put(0, "key1", "new");
  // No digest has this one.
  const base::Version tombstone = cluster_.Delete(1, "never there").versions[0];
  Rest();
  cluster_.Start(2);
  Rest();
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_EQ(cluster_.at(2).Get("never there", cluster_.now())->version, tombstone);
  EXPECT_EQ(cluster_.at(2).repair_stats().received_record_count, 2);
  EXPECT_EQ(CountCalls<merkle::ReconcileRequest>(), 0);
}

TEST_F(CatchUpTest, ANodeThatHasAMarkWithoutItsBaseGetsThatToo) {
  const base::Hlc hlc = base::HlcFromTime(cluster_.now());
  const base::Version first{hlc, base::ActorId{7}};
  const base::Version second{hlc + 1, base::ActorId{8}};
  for (size_t index = 0; index < 3; ++index) {
    LedgerOf(index).Raise(first);
    // Node 0 has covered the second life as an orphan.
    index == 0 ? LedgerOf(index).RaiseOver({second}) : LedgerOf(index).Raise(second, {first});
    LedgerOf(index).Raise({hlc + 2, base::ActorId{9}}, {second});
  }
  ASSERT_TRUE(LedgerOf(0).heads().Covers(first));
  // Its own head is ahead of what each answer says, which must not put the catch-up off.
  cluster_.observer = [this](size_t from, size_t, const PeerRequest& request, PeerResponse&) {
    if (from == 0 && std::holds_alternative<ExchangeRootsRequest>(request)) Put(0, "busy");
  };
  cluster_.Run(absl::Seconds(15));
  EXPECT_FALSE(LedgerOf(0).heads().Covers(first));
  cluster_.observer = nullptr;
  Rest();
  EXPECT_EQ(LedgerOf(0).heads(), LedgerOf(1).heads());
  cluster_.deliveries.clear();
  cluster_.Run(absl::Seconds(15));
  EXPECT_EQ(CountCalls<ListChangesRequest>(), 0u);
}

// No exchange of roots comes to help. Node 1 has missed the push of a write of node 0, and can
// catch up from no other node.
class LongIntervalTest : public MarksFixture {
 protected:
  LongIntervalTest() : MarksFixture(Options()) {
    cluster_.interceptor =
        [this](size_t from, size_t to,
               const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
      const absl::Status status = Intercept(from, to, request);
      if (status.ok()) return absl::nullopt;
      return absl::StatusOr<PeerResponse>(status);
    };
    version_ = Put(0, "k");
  }

  static ReplicaOptions Options() {
    ReplicaOptions options = ReplicaCluster::DefaultOptions();
    options.gossip_interval = absl::Hours(1);
    return options;
  }

  absl::Status Intercept(size_t from, size_t to, const PeerRequest& request) {
    if (std::holds_alternative<ListChangesRequest>(request) && from == 1) {
      if (to != 0) return busy_;
      ++listing_count_;
      return listing_;
    }
    if (from != 0 || to != 1) return absl::OkStatus();
    if (std::holds_alternative<AskStandingRequest>(request)) return notice_;
    const bool is_first_push =
        std::holds_alternative<PushRecordsRequest>(request) && push_count_++ == 0;
    return is_first_push ? busy_ : absl::OkStatus();
  }

  const absl::Status busy_ = absl::ResourceExhaustedError("too busy");
  absl::Status notice_;   // How node 0's calls end that tell node 1 of the gap.
  absl::Status listing_;  // How node 1's calls end that ask node 0 for a list.
  size_t listing_count_ = 0;
  size_t push_count_ = 0;
  base::Version version_;
};

TEST_F(LongIntervalTest, ATokenIsServedSoonAfterAFailedCatchUp) {
  notice_ = listing_ = busy_;
  ASSERT_THAT(Await(1, version_, Level::kOne), HasReason(gossip::kReasonTokenAhead));
  ASSERT_EQ(listing_count_, 1u);
  listing_ = absl::OkStatus();
  cluster_.Run(absl::Milliseconds(500));
  EXPECT_OK(Await(1, version_, Level::kOne));
}

TEST_F(LongIntervalTest, ATokenIsServedSoonAfterALateAnswer) {
  listing_ = absl::DeadlineExceededError("late");
  ASSERT_THAT(Await(1, version_, Level::kOne), HasReason(gossip::kReasonTokenAhead));
  ASSERT_EQ(listing_count_, 1u);
  listing_ = absl::OkStatus();
  cluster_.Run(absl::Milliseconds(500));
  EXPECT_OK(Await(1, version_, Level::kOne));
}

TEST_F(LongIntervalTest, AGapIsClosedSoonAfterAFailedCatchUp) {
  listing_ = busy_;
  cluster_.Step();
  ASSERT_EQ(listing_count_, 1u);
  listing_ = absl::OkStatus();
  cluster_.Run(absl::Seconds(1));
  EXPECT_TRUE(Covers(1, version_));
}

TEST_F(LongIntervalTest, ALevelIsReachedAlthoughTheNoticeOfTheGapWasLost) {
  notice_ = busy_;
  ASSERT_THAT(Await(0, version_, Level::kAll), HasReason(gossip::kReasonOutcomeUnknown));
  notice_ = absl::OkStatus();
  EXPECT_OK(Await(0, version_, Level::kAll));
}

TEST_F(LongIntervalTest, CatchUpsThatKeepFailingBackOff) {
  listing_ = busy_;
  cluster_.Run(absl::Seconds(30));
  // The first comes at once, the others after pauses of 0.5, 1, 2, 4, 8 and 8 s.
  EXPECT_EQ(listing_count_, 7u);
}

}  // namespace
}  // namespace slipstream::node
