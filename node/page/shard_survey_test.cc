#include "node/page/shard_survey.h"

#include <algorithm>
#include <string>
#include <thread>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/synchronization/notification.h"
#include "gtest/gtest.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kPause = absl::Milliseconds(1);

// Two replicas that know each other. The second has a key that it never gets to push.
class ShardSurveyTest : public testing::Test {
 protected:
  ShardSurveyTest() {
    cluster_.Run(absl::Seconds(3));
    cluster_.Put(1, "key", "value");
  }

  static Survey::Member Await(ShardSurvey& survey,
                              absl::FunctionRef<bool(const Survey::Member&)> holds) {
    for (;; std::this_thread::yield()) {
      const absl::optional<Survey> found = survey.Read();
      if (found.has_value() && holds(found->members.at(0))) return found->members[0];
    }
  }

  ReplicaCluster cluster_{2};
};

TEST_F(ShardSurveyTest, FindsTheShardOfAKeyThatOnlyThePeerHas) {
  const auto ask = [this](const std::string& endpoint, PeerRequest request,
                          PeerTransport::Reply reply) {
    EXPECT_EQ(endpoint, "node1");
    storage::Lsn lsn = 0;
    reply(cluster_.at(1).Answer(request, cluster_.now(), &lsn), {});
  };
  ShardSurvey survey(&cluster_.at(0), ask, kPause);
  const Survey::Member member = Await(survey, [](const Survey::Member& member) {
    return member.shards[base::KeyIdOf("key").shard()] != ShardState::kEqual;
  });
  EXPECT_EQ(member.state.endpoint, "node1");
  EXPECT_EQ(std::count(member.shards.begin(), member.shards.end(), ShardState::kEqual), 255);
}

TEST_F(ShardSurveyTest, AsksNobodyWhileNobodyReads) {
  const auto ask = [](const std::string&, PeerRequest, PeerTransport::Reply) { ADD_FAILURE(); };
  // It takes one look at least.
  ShardSurvey survey(&cluster_.at(0), ask, kPause);
}

TEST_F(ShardSurveyTest, TellsWhyAPeerCouldNotBeCompared) {
  const auto ask = [](const std::string&, PeerRequest, PeerTransport::Reply reply) {
    reply(absl::ResourceExhaustedError("busy"), {});
  };
  ShardSurvey survey(&cluster_.at(0), ask, kPause);
  const Survey::Member member =
      Await(survey, [](const Survey::Member& member) { return !member.comparison_error.ok(); });
  EXPECT_EQ(member.comparison_error, absl::ResourceExhaustedError("busy"));
}

TEST_F(ShardSurveyTest, NeitherAReaderNorTheEndWaitsForAPeer) {
  absl::Notification asked;
  PeerTransport::Reply late;
  const auto ask = [&](const std::string&, PeerRequest, PeerTransport::Reply reply) {
    late = std::move(reply);
    asked.Notify();
  };
  {
    ShardSurvey survey(&cluster_.at(0), ask, kPause);
    while (!asked.HasBeenNotified()) survey.Read();
    survey.Read();
  }
  late(absl::CancelledError("the node leaves"), {});
}

}  // namespace
}  // namespace slipstream::node
