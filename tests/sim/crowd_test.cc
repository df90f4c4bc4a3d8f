// Many members with slow processors, and no other fault: what they say to each other stays within
// bounds, and no call is lost to the load.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "gossip/gossip.h"
#include "gossip/marks/level.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "node/testing/replica_cluster.h"
#include "tests/sim/client.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {
namespace {

// About what a call takes when 32 daemons share two cores.
constexpr absl::Duration kStepTime = absl::Milliseconds(5);

class CrowdTest : public testing::TestWithParam<size_t> {
 protected:
  CrowdTest() {
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    NodeConfig config{.replica = node::ReplicaCluster::DefaultOptions(), .step_time = kStepTime};
    for (size_t index = 0; index < count_; ++index) {
      config.replica.peers.push_back(absl::StrCat("node", index));
    }
    for (size_t index = 0; index < count_; ++index) {
      config.replica.name = absl::StrCat("name", index);
      owned_.push_back(std::make_unique<NodeHost>(index, config, &world_, rng_.Fork()));
      hosts_.push_back(owned_.back().get());
    }
    for (NodeHost* const host : hosts_) host->Connect(hosts_);
  }

  // Returns the traffic meanwhile.
  Traffic RunFor(absl::Duration duration) {
    world_.traffic = {};
    world_.scheduler.RunUntil(world_.scheduler.now() + duration, [] { return false; });
    return world_.traffic;
  }

  size_t CountWhere(const std::function<bool(node::Replica&)>& holds) const {
    return std::count_if(hosts_.begin(), hosts_.end(),
                         [&](NodeHost* host) { return host->is_up() && holds(host->replica()); });
  }

  const size_t count_ = GetParam();
  const size_t pair_count_ = count_ * (count_ - 1);
  base::Random rng_{1};
  World world_{absl::FromUnixSeconds(1'800'000'000), rng_.Fork()};
  std::vector<std::unique_ptr<NodeHost>> owned_;
  std::vector<NodeHost*> hosts_;
};

TEST_P(CrowdTest, FormsSpreadsKeysAndRestsWithinBounds) {
  for (NodeHost* const host : hosts_) host->Start();
  const Traffic forming = RunFor(absl::Seconds(20));
  EXPECT_EQ(CountWhere([](node::Replica& each) {
              return each.cluster().epoch.number == 1 && each.CheckLevel(gossip::Level::kAll).ok();
            }),
            count_);
  EXPECT_EQ(forming.failed_count, 0);
  // Each member meets each other, tells it a few pieces of news, and catches up from it.
  EXPECT_LE(forming.call_count, 12 * pair_count_);

  constexpr size_t kKeyCount = 500;
  Client client(count_, ClientConfig(), hosts_, &world_, rng_.Fork());
  client.Load(0, kKeyCount);
  EXPECT_EQ(RunFor(absl::Seconds(5)).failed_count, 0);
  EXPECT_EQ(CountWhere([](node::Replica& each) {
              return each.push_stats().received_record_count == kKeyCount &&
                     each.repair_stats().received_record_count == 0;
            }),
            count_ - 1);

  constexpr int kRestSeconds = 20;
  const Traffic rest = RunFor(absl::Seconds(kRestSeconds));
  EXPECT_EQ(rest.failed_count, 0);
  EXPECT_LE(rest.call_count, (gossip::Gossip::kFanout + 1) * count_ * kRestSeconds);
  // An answer names each member once.
  EXPECT_LE(rest.bytes, rest.call_count * (500 + 40 * count_));
  EXPECT_FALSE(world_.failures.first().has_value());
}

INSTANTIATE_TEST_SUITE_P(Members, CrowdTest, testing::Values(32, 64),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace slipstream::sim
