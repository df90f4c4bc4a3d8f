// Level SERIAL, one rule of docs/internals/leader.md at a time. Whole histories are judged in the
// simulator.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "node/record/command.h"
#include "node/service/serial_call.h"
#include "tests/replica/epoch_fixture.h"
#include "tests/replica/serial_fixture.h"

namespace slipstream::node {
namespace {

using testing::Each;
using testing::Optional;

using SerialTest = SerialFixture;

TEST_F(SerialTest, AClusterThatNeverUsesItElectsNobody) {
  EXPECT_OK(PutAt(0, "k", gossip::Level::kQuorum));
  Rest();
  EXPECT_EQ(EpochOf(0).leader.term, 0);
  EXPECT_EQ(CountCalls<ConfirmRequest>(), 0);
}

TEST_F(SerialTest, AnIdleLeaderMakesNoCalls) {
  Elect();
  cluster_.deliveries.clear();
  Rest();
  EXPECT_EQ(CountCalls<ConfirmRequest>(), 0);
}

TEST_F(SerialTest, IncrementsAtAllNodesTakeTurnsUnderOneLeader) {
  constexpr int kCount = 30;
  std::vector<const Answer*> answers;
  std::vector<std::string> expected;
  for (int index = 0; index < kCount; ++index) {
    answers.push_back(&Begin(index % 3, Increment("k")));
    expected.push_back(absl::StrCat(index + 1));
  }
  std::vector<std::string> sums;
  for (const Answer* const answer : answers) sums.push_back(Await(*answer).value().value);
  EXPECT_THAT(sums, testing::UnorderedElementsAreArray(expected));
  EXPECT_EQ(EpochOf(0).number, 2) << "more than one election";
  EXPECT_EQ(CountCalls<ForwardRequest>(), 2) << "calls that wait together travel together";
  EXPECT_THAT((std::vector{ViewOf(0).leader, ViewOf(1).leader, ViewOf(2).leader}),
              Each(EpochOf(0).LeaderSeat()->name));
}

TEST_F(SerialTest, TheNextCallAfterTheLeadersDeathHasAnotherElectedAtOnce) {
  const std::vector<size_t> nodes = Elect();
  EXPECT_EQ(Show(nodes[1], Increment("k")), "1");
  cluster_.Kill(nodes[0]);
  const absl::Time killed_at = cluster_.now();
  EXPECT_EQ(Show(nodes[1], Increment("k")), "2");
  EXPECT_LT(cluster_.now() - killed_at, absl::Seconds(1));
}

TEST_F(SerialTest, ALeaderThatRestartsIsElectedAnew) {
  const size_t leader = Elect()[0];
  const uint64_t term = EpochOf(leader).leader.term;
  cluster_.Kill(leader);
  cluster_.Start(leader);
  EXPECT_EQ(Show(leader, Increment("k")), "1");
  EXPECT_GT(EpochOf(leader).leader.term, term);
}

TEST_F(SerialTest, WithoutAMajorityACallIsRefusedAndWritesNothing) {
  for (const size_t node : Elect()) {
    cluster_.Isolate(node, true);
    Rest();
    EXPECT_EQ(Show(node, Put("k", "v")), gossip::kReasonLevelUnreachable);
    EXPECT_EQ(cluster_.Get(node, "k"), absl::nullopt);
    cluster_.Isolate(node, false);
  }
}

TEST_F(SerialTest, ALeaderThatWasReplacedUnawaresAnswersNoRead) {
  const std::vector<size_t> nodes = Elect();
  ASSERT_OK(Call(nodes[0], Put("k", "old")));
  // Its calls fail, but for those by which it would learn that it is cut off.
  cluster_.Isolate(nodes[0], true);
  cluster_.at(nodes[0]).SetGossipInterval(absl::Hours(1));
  ASSERT_OK(Call(nodes[1], Put("k", "new")));
  ASSERT_NE(cluster_.at(nodes[0]).lead().term, 0);
  EXPECT_EQ(Show(nodes[0], Get("k")), gossip::kReasonLevelUnreachable);
}

TEST_F(SerialTest, AWriteThatTheNextLeaderHasNotSeenLosesToWhatThatOneHasWritten) {
  const std::vector<size_t> nodes = Elect();
  ASSERT_OK(Call(nodes[0], Put("k", "seen")));
  cluster_.Isolate(nodes[0], true);
  // Its clock runs ahead, so that this write is later than all that the others do at this moment.
  const absl::Time later = cluster_.now() + absl::Milliseconds(400);
  ASSERT_OK(cluster_.at(nodes[0]).Write({{.key = "plain"}}, storage::Atomicity::kAll, later));
  const Answer& unseen = Begin(nodes[0], Put("k", "unseen"));
  ASSERT_EQ(cluster_.Get(nodes[0], "k"), "unseen");
  EXPECT_EQ(Show(nodes[1], Get("k")), "seen");
  ASSERT_OK(Call(nodes[1], Put("k", "next")));
  ASSERT_LT(cluster_.now(), later);
  cluster_.Isolate(nodes[0], false);
  Rest();
  EXPECT_THAT(Await(unseen), HasReason(gossip::kReasonOutcomeUnknown));
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_EQ(cluster_.Get(nodes[0], "k"), "next");
}

TEST_F(SerialTest, ALeaderSignsNothingBeyondItsWindow) {
  const size_t leader = Elect()[0];
  cluster_.Isolate(leader, true);
  const absl::Time later =
      base::TimeFromHlc(cluster_.at(leader).lead().end) + absl::Milliseconds(1);
  ASSERT_OK(cluster_.at(leader).Write({{.key = "plain"}}, storage::Atomicity::kAll, later));
  EXPECT_EQ(Show(leader, Put("k", "v")), gossip::kReasonLevelUnreachable);
  EXPECT_EQ(cluster_.Get(leader, "k"), absl::nullopt);
}

TEST_F(SerialTest, TheWindowOutlastsACrashOfAllAndPassesToAWipedNode) {
  const std::vector<size_t> nodes = Elect();
  const base::Hlc end = cluster_.at(nodes[0]).lead().end;
  for (const size_t node : nodes) cluster_.Kill(node);
  for (const size_t node : nodes) cluster_.Start(node);
  Wipe(nodes[1]);
  Rest();
  EXPECT_EQ(cluster_.at(nodes[1]).store().members().file().window_end, end);
}

TEST_F(SerialTest, AVoterGrantsNoWindowThatIsFarAheadOfItsClock) {
  const std::vector<size_t> nodes = Elect();
  const ConfirmRequest request{.window_end = base::HlcFromTime(cluster_.now() + absl::Hours(1))};
  EXPECT_THAT(cluster_.Answer(nodes[0], nodes[1], request, cluster_.at(nodes[0]).store().scope()),
              HasReason(base::kReasonClockWrong));
  EXPECT_LT(cluster_.at(nodes[1]).store().members().file().window_end, request.window_end);
}

TEST_F(SerialTest, AKeyThatWasReportedExpiredStaysGoneWhateverTheClocksSay) {
  const std::vector<size_t> nodes = Elect();
  Command put = Put("k", "v");
  put.ttl = absl::Seconds(2);
  ASSERT_OK(Call(nodes[0], put));
  const absl::Time before = cluster_.now();
  Rest();
  EXPECT_EQ(Show(nodes[0], Get("k")), "absent");
  EXPECT_FALSE(cluster_.at(nodes[1]).Get("k", before).value().found);
}

TEST_F(SerialTest, ATermAndItsWritesOutlastAChangeOfMembers) {
  const std::vector<size_t> nodes = Elect();
  const gossip::Leader leader = EpochOf(nodes[0]).leader;
  bool takes_pushes = false;
  cluster_.interceptor =
      [&](size_t, size_t,
          const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    const bool moves = std::holds_alternative<PushRecordsRequest>(request) ||
                       std::holds_alternative<FetchRecordsRequest>(request);
    if (moves && !takes_pushes) return absl::AbortedError("not now");
    return absl::nullopt;
  };
  const Answer& waiting = Begin(nodes[0], Increment("k"));
  ASSERT_OK(Add(nodes[0], StartNew()));
  ASSERT_FALSE(waiting.has_value());
  takes_pushes = true;
  EXPECT_OK(Await(waiting));
  EXPECT_EQ(EpochOf(nodes[0]).leader, leader);
}

TEST_F(SerialTest, ALeaderThatIsRemovedIsFollowedByAnother) {
  const std::vector<size_t> nodes = Elect();
  ASSERT_OK(Remove(nodes[1], {absl::StrCat("name", nodes[0])}));
  EXPECT_EQ(Show(nodes[1], Increment("k")), "1");
  EXPECT_EQ(Show(nodes[0], Increment("k")), gossip::kReasonNotAMember);
}

TEST_F(SerialTest, ANodeThatDoesNotReachTheLeaderGoesByAVoterThatDoes) {
  const std::vector<size_t> nodes = Elect();
  cluster_.SetLink(nodes[0], nodes[1], false);
  cluster_.SetLink(nodes[1], nodes[0], false);
  Rest();
  EXPECT_EQ(Show(nodes[1], Increment("k")), "1");
  EXPECT_TRUE(ViewOf(nodes[0]).leads);
}

TEST_F(SerialTest, TwoNodesThatDoNotReachEachOtherSettleOnOneLeader) {
  cluster_.SetLink(0, 1, false);
  cluster_.SetLink(1, 0, false);
  Rest();
  for (int count = 0; count < 10; ++count) {
    const Answer& other = Begin(1, Increment("k"));
    Await(Begin(0, Increment("k"))).IgnoreError();  // The first election may cost a write.
    Await(other).IgnoreError();
  }
  EXPECT_LE(EpochOf(2).leader.term, 3);
  EXPECT_OK(Call(0, Increment("k")));
  EXPECT_OK(Call(1, Increment("k")));
}

TEST_F(SerialTest, ALeaderWithAWrongClockIsReplacedAlsoIfTheCandidateDoesNotReachIt) {
  const std::vector<size_t> nodes = Elect();
  const auto id_of = [this](size_t node) { return cluster_.at(node).engine().node_id(); };
  const size_t candidate = id_of(nodes[1]) < id_of(nodes[2]) ? nodes[1] : nodes[2];
  cluster_.SetLink(nodes[0], candidate, false);
  cluster_.SetLink(candidate, nodes[0], false);
  const absl::Time later = cluster_.now() + absl::Minutes(10);
  ASSERT_OK(cluster_.at(nodes[0]).engine().Write({{.key = "k"}}, storage::Atomicity::kAll, later));
  Rest();
  EXPECT_OK(Call(candidate, Put("lock", "")));
  EXPECT_TRUE(ViewOf(candidate).leads);
}

TEST_F(SerialTest, CallsThatWereNotSentTravelTogetherAgain) {
  const std::vector<size_t> nodes = Elect();
  int refusals_left = 1;
  cluster_.interceptor =
      [&](size_t, size_t,
          const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (!std::holds_alternative<ForwardRequest>(request) || refusals_left-- <= 0)
      return absl::nullopt;
    return base::WithReason(absl::UnavailableError("no connection"), kReasonNotSent);
  };
  cluster_.deliveries.clear();
  for (int count = 1; count < 10; ++count) Begin(nodes[1], Increment("k"));
  EXPECT_EQ(Show(nodes[1], Increment("k")), "10");
  EXPECT_EQ(CountCalls<ForwardRequest>(), 2);
}

TEST_F(SerialTest, AfterALostAnswerAReadIsSentAgainAndAWriteIsNot) {
  const std::vector<size_t> nodes = Elect();
  int losses_left = 0;
  cluster_.interceptor =
      [&](size_t, size_t,
          const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (!std::holds_alternative<ForwardRequest>(request) || losses_left-- <= 0)
      return absl::nullopt;
    return absl::UnavailableError("the connection is lost");
  };
  losses_left = 1;
  EXPECT_EQ(Show(nodes[1], Increment("k")), gossip::kReasonOutcomeUnknown);
  losses_left = 1;
  EXPECT_EQ(Show(nodes[1], Get("k")), "absent");
}

TEST_F(SerialTest, ATokenThatTheLeaderLacksHoldsNoOtherCallUp) {
  const std::vector<size_t> nodes = Elect();
  Command ahead = Get("k");
  ahead.token = {{base::HlcFromTime(cluster_.now()), base::ActorId{7}}};
  const Answer& waits = Begin(nodes[1], ahead);
  const Answer& other = Begin(nodes[1], Increment("k"));
  cluster_.Step();
  EXPECT_TRUE(other.has_value() && other->ok());
  EXPECT_THAT(Await(waits), HasReason(gossip::kReasonTokenAhead));
}

TEST_F(SerialTest, ValuesThatOverfillOneAnswerComeInSeveral) {
  const std::vector<size_t> nodes = Elect();
  const std::string value(200 << 10, 'v');
  ASSERT_OK(Call(nodes[0], Put("k", value)));
  cluster_.deliveries.clear();
  std::vector<const Answer*> answers;
  while (answers.size() < 6) answers.push_back(&Begin(nodes[1], Get("k")));
  for (const Answer* const answer : answers) EXPECT_TRUE(Await(*answer).value().value == value);
  // Five of them fill a message of 1 MiB.
  EXPECT_EQ(CountCalls<ForwardRequest>(), 2);
}

TEST_F(SerialTest, ANodeThatStopsEndsTheCallsThatWaitForALeader) {
  const std::vector<size_t> nodes = Elect();
  cluster_.interceptor =
      [](size_t, size_t,
         const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (!std::holds_alternative<ForwardRequest>(request)) return absl::nullopt;
    return base::WithReason(absl::ResourceExhaustedError("busy"), base::kReasonTooBusy);
  };
  const Answer& waits = Begin(nodes[1], Increment("k"));
  cluster_.at(nodes[1]).LimitWaits(absl::Milliseconds(100));
  cluster_.Run(absl::Milliseconds(200));
  EXPECT_THAT(waits, Optional(HasReason(gossip::kReasonLevelUnreachable)));
}

TEST(SerialWithoutEpochTest, ANodeAloneFoundsOneAndLeads) {
  ReplicaCluster cluster(0);
  cluster.Start(cluster.AddNode());
  SerialFixture::Answer answer;
  Command command = SerialFixture::Increment("k");
  command.timeout = absl::Seconds(1);
  ServeSerial(cluster.service(0), command, [&answer](auto result) { answer = std::move(result); });
  cluster.Run(absl::Milliseconds(100));
  EXPECT_EQ(answer.value().value().value, "1");
}

}  // namespace
}  // namespace slipstream::node
