#include "gossip/members/epoch.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/contact.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using testing::ElementsAre;
using testing::HasSubstr;

// The seat `id` has the node 10 * `id`.
Epoch WithVoters(size_t count, uint64_t cluster_id = 7, uint64_t number = 3) {
  Epoch epoch{.cluster_id = cluster_id, .number = number};
  for (SeatId id = 1; id <= count; ++id) {
    epoch.seats.push_back({.id = id,
                           .name = absl::StrCat("n", id),
                           .endpoint = absl::StrCat("host", id, ":1"),
                           .node_id = 10 * id,
                           .actor = base::ActorId{100 * id}});
  }
  epoch.earlier = epoch.seats;
  return epoch;
}

TEST(EpochTest, OnlyVotersAreVoters) {
  Epoch epoch = WithVoters(3);
  epoch.seats[0].role = MemberRole::kJoining;
  epoch.seats[2].role = MemberRole::kNonVoter;
  EXPECT_THAT(epoch.Voters(), ElementsAre(2));
  EXPECT_THAT(epoch.EarlierVoters(), ElementsAre(1, 2, 3));
}

TEST(EpochTest, EnoughIsAMajorityThatIsSoundOrEveryVoter) {
  EXPECT_TRUE(IsEnough({1, 2}, {}, {1, 2, 3}));
  EXPECT_FALSE(IsEnough({1, 2}, {}, {1, 2, 3, 4})) << "a half";
  EXPECT_FALSE(IsEnough({1}, {2}, {1, 2, 3}));
  EXPECT_TRUE(IsEnough({}, {1, 2, 3}, {1, 2, 3}));
  EXPECT_FALSE(IsEnough({1, 8}, {2, 9}, {1, 2, 3})) << "8 and 9 are no voters";
}

TEST(EpochTest, IsUnpackedAsItWasPacked) {
  Epoch epoch = WithVoters(kSeatsMax);
  epoch.seats[1].role = MemberRole::kNonVoter;
  epoch.earlier.pop_back();
  epoch.forced_from = 6;
  epoch.is_forced = true;
  EXPECT_THAT(UnpackEpoch(PackEpoch(epoch)), IsOkAndHolds(epoch));
  epoch.leader = {.term = epoch.number, .node_id = 7, .actor = base::ActorId{8}};
  EXPECT_THAT(UnpackEpoch(PackEpoch(epoch)), IsOkAndHolds(epoch));
  EXPECT_THAT(UnpackEpoch(PackEpoch(Epoch())), IsOkAndHolds(Epoch()));
}

TEST(EpochTest, IsRefusedAtEveryOtherLength) {
  const std::string bytes = PackEpoch(WithVoters(2));
  for (size_t size = 1; size <= bytes.size() + 1; ++size) {
    if (size == bytes.size()) continue;
    EXPECT_THAT(UnpackEpoch((bytes + "x").substr(0, size)),
                StatusIs(absl::StatusCode::kInvalidArgument))
        << size;
  }
}

TEST(EpochTest, IsRefusedIfItBreaksARule) {
  const auto expect_refused = [](const char* why, void (*spoil)(Epoch&)) {
    Epoch epoch = WithVoters(2);
    spoil(epoch);
    EXPECT_THAT(UnpackEpoch(PackEpoch(epoch)),
                StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr(why)));
  };
  expect_refused("term", [](Epoch& epoch) { epoch.leader.term = epoch.number + 1; });
  expect_refused("no cluster id", [](Epoch& epoch) { epoch.cluster_id = 0; });
  expect_refused("twice", [](Epoch& epoch) { epoch.seats[1].id = epoch.seats[0].id; });
  expect_refused("twice", [](Epoch& epoch) { epoch.seats[1].node_id = epoch.seats[0].node_id; });
  expect_refused("not valid", [](Epoch& epoch) { epoch.seats[1].role = MemberRole::kFormer; });
  expect_refused("not valid", [](Epoch& epoch) { epoch.seats[1].endpoint.clear(); });
  expect_refused("seats, over", [](Epoch& epoch) { epoch = WithVoters(kSeatsMax + 1); });
  expect_refused("no voter", [](Epoch& epoch) {
    for (Seat& seat : epoch.seats) seat.role = MemberRole::kNonVoter;
  });
}

}  // namespace
}  // namespace slipstream::gossip
