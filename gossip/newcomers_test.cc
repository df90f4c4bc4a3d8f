#include "gossip/newcomers.h"

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "gmock/gmock.h"
#include "gossip/gossip.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

using testing::ElementsAre;
using testing::Field;
using testing::IsEmpty;
using testing::SizeIs;

constexpr absl::Duration kInterval = absl::Seconds(1);
constexpr absl::Duration kLong = absl::Minutes(1);

// A node with the one peer "b:1".
class NewcomersTest : public testing::Test {
 protected:
  // Lets `duration` pass, in which `caller` calls every interval.
  void RunFor(absl::Duration duration, const absl::optional<Newcomer>& caller) {
    for (const absl::Time end = now_ + duration; now_ < end; now_ += kInterval) {
      for (const std::string& peer : gossip_.Tick(now_)) {
        if (answer_.has_value()) {
          gossip_.OnExchanged(peer, *answer_, {.node_id = 1}, now_);
        } else {
          gossip_.OnExchangeFailed(peer, absl::UnavailableError("no route"));
        }
      }
      if (caller.has_value()) newcomers_.OnCalled(*caller, kInterval, now_);
      newcomers_.Tick(now_);
    }
  }

  const Newcomer unknown_{.node_id = 4, .name = "n4", .endpoint = "d:1"};
  absl::optional<NodeSummary> answer_ = NodeSummary{.node_id = 2, .name = "n2"};  // Of "b:1".
  absl::Time now_ = absl::FromUnixSeconds(1'000'000);
  base::Random rng_{1};
  Gossip gossip_{{{.endpoint = "b:1"}}, {.interval = kInterval}, &rng_};
  Newcomers newcomers_{&gossip_};
};

TEST_F(NewcomersTest, NamesWhoKeepsCallingUntilItStops) {
  RunFor(Newcomers::kPatience, unknown_);
  EXPECT_THAT(newcomers_.List(), IsEmpty());
  RunFor(kInterval, unknown_);
  EXPECT_THAT(newcomers_.List(), ElementsAre(Field(&Newcomer::name, "n4")));
  newcomers_.Tick(newcomers_.next_tick());
  EXPECT_THAT(newcomers_.List(), IsEmpty());
  newcomers_.Tick(newcomers_.next_tick());
  EXPECT_EQ(newcomers_.next_tick(), absl::InfiniteFuture());
}

TEST_F(NewcomersTest, AnUnknownCallerCountsFromItsFirstCallAndLongerThanItIsListed) {
  RunFor(kInterval, unknown_);
  EXPECT_TRUE(newcomers_.any());
  RunFor((Newcomers::kCountedIntervals - 1) * kInterval, absl::nullopt);
  EXPECT_TRUE(newcomers_.any());
  RunFor(kInterval, absl::nullopt);
  EXPECT_FALSE(newcomers_.any());
}

TEST_F(NewcomersTest, ForgetsWhoBecomesAMemberUnderAnyEndpoint) {
  RunFor(kLong, unknown_);
  gossip_.SetContacts({{.endpoint = "another name of d:1"}});
  answer_->node_id = unknown_.node_id;
  RunFor(kInterval, absl::nullopt);
  EXPECT_THAT(newcomers_.List(), IsEmpty());
}

TEST_F(NewcomersTest, APeerThatHasNeverAnsweredMayBeTheCaller) {
  answer_.reset();
  RunFor(kLong, unknown_);
  EXPECT_THAT(newcomers_.List(), IsEmpty());
}

TEST_F(NewcomersTest, APeerThatWasNotAskedSinceMayBeTheCaller) {
  gossip_.SetInterval(absl::Hours(1), now_);
  RunFor(kLong, unknown_);
  EXPECT_THAT(newcomers_.List(), IsEmpty());
}

TEST_F(NewcomersTest, AMemberThatIsDownHidesOnlyItselfAndWhoReplacesIt) {
  RunFor(kInterval, absl::nullopt);
  answer_.reset();
  for (const Newcomer& member : {Newcomer{2, "renamed", "alias:1"}, Newcomer{5, "n2", "alias:1"},
                                 Newcomer{6, "renamed", "b:1"}}) {
    RunFor(kLong, member);
    EXPECT_THAT(newcomers_.List(), IsEmpty()) << member.node_id;
  }
  RunFor(kLong, unknown_);
  EXPECT_THAT(newcomers_.List(), SizeIs(1));
}

TEST_F(NewcomersTest, ACallOutOfTurnChangesNeitherEndpointNorPace) {
  newcomers_.OnCalled(unknown_, kLong, now_);
  RunFor(kLong, absl::nullopt);
  newcomers_.OnCalled({.node_id = unknown_.node_id, .endpoint = "d"}, absl::ZeroDuration(), now_);
  RunFor(kLong, absl::nullopt);
  EXPECT_THAT(newcomers_.List(), ElementsAre(Field(&Newcomer::endpoint, "d:1")));
}

TEST_F(NewcomersTest, AreBounded) {
  gossip_.SetContacts({});
  for (const absl::Time now : {now_, now_ + Newcomers::kPatience}) {
    for (uint64_t node_id = 0; node_id <= Newcomers::kCallersMax; ++node_id) {
      newcomers_.OnCalled({.node_id = node_id}, kInterval, now);
    }
  }
  EXPECT_THAT(newcomers_.List(), SizeIs(Newcomers::kCallersMax));
}

}  // namespace
}  // namespace slipstream::gossip
