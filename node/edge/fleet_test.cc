#include "node/edge/fleet.h"

#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "absl/types/optional.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/edge/mirror_status.h"
#include "node/testing/test_server.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;

class FleetTest : public testing::Test {
 protected:
  static v1::CheckInRequest From(const std::string& name) {
    v1::CheckInRequest request;
    request.set_name(name);
    request.set_agrees(true);
    return request;
  }

  // Waits until `fleet` lists its one edge as `connected` or not.
  static v1::EdgeStatus AwaitEdge(Fleet& fleet, bool connected) {
    for (const absl::Duration end = SteadyNow() + kTestTimeout; SteadyNow() < end;
         std::this_thread::yield()) {
      const auto listed = fleet.List().value_or(v1::ListEdgesResponse());
      if (listed.edges_size() == 1 && listed.edges(0).connected() == connected)
        return listed.edges(0);
    }
    return {};
  }

  const Serving& serving() { return node_->server().serving(); }

  storage::MemoryFileSystem disk_;
  absl::optional<TestServer> node_{absl::in_place, TestServer::DefaultOptions(), &disk_};
};

TEST_F(FleetTest, KeepsWhenASilentEdgeWasLastSeen) {
  Fleet fleet(serving().service,
              {.silence_max = absl::ZeroDuration(), .sweep_period = absl::Milliseconds(10)});
  const uint64_t before_ms = absl::ToUnixMillis(WallNow());
  ASSERT_OK(fleet.CheckIn(From("shop")));
  const uint64_t after_ms = absl::ToUnixMillis(WallNow());
  EXPECT_THAT(AwaitEdge(fleet, false).seen_at_ms(),
              testing::AllOf(testing::Ge(before_ms), testing::Le(after_ms)));
}

TEST_F(FleetTest, CallsNoEdgeConnectedWhoseNodeHasRestarted) {
  ASSERT_OK(serving().fleet->CheckIn(From("shop")));
  ASSERT_EQ(AwaitEdge(*serving().fleet, true).name(), "shop");
  node_.emplace(TestServer::DefaultOptions(), &disk_, /*seed=*/2);
  EXPECT_TRUE(AwaitEdge(*serving().fleet, false).agrees());
}

TEST_F(FleetTest, AwaitsTheEdgesOfANodeThatIsGoneForAsLongAsTheyMayBeSilent) {
  ASSERT_OK(serving().fleet->CheckIn(From("shop")));
  ASSERT_EQ(AwaitEdge(*serving().fleet, true).name(), "shop");
  node_.emplace(TestServer::DefaultOptions(), &disk_, /*seed=*/2);
  ASSERT_EQ(AwaitEdge(*serving().fleet, false).name(), "shop");
  EdgeRoster roster(serving().service, -absl::Hours(1));
  for (const int seconds : {0, 69, 70})
    EXPECT_EQ(roster.Read(absl::Seconds(seconds)).value()[0].awaited(), seconds < 70) << seconds;
}

TEST_F(FleetTest, LeavesRoomForOthersBesideANameWithManyMachines) {
  Fleet fleet(serving().service, {.machines_max = 1});
  v1::CheckInRequest second = From("shop");
  second.mutable_report()->set_actor(2);
  EXPECT_OK(fleet.CheckIn(From("shop")));
  EXPECT_THAT(fleet.CheckIn(second), StatusIs(absl::StatusCode::kResourceExhausted));
  EXPECT_OK(fleet.CheckIn(From("shop")));
  EXPECT_OK(fleet.CheckIn(From("shop0")));
}

v1::FolderReport FolderAt(const std::string& directory) {
  v1::FolderReport report;
  report.set_prefix("c/");
  report.set_directory(directory);
  return report;
}

TEST_F(FleetTest, CallsAHostSilentThatStopsReporting) {
  Fleet fleet(serving().service, {.hosts = {.silence_max = absl::ZeroDuration(),
                                            .sweep_period = absl::Milliseconds(10)}});
  ASSERT_OK(fleet.hosts().Take("web", FolderAt("/a")));
  const auto state = [&fleet] { return fleet.ListRollouts("c/")->rollouts(0).hosts(0).state(); };
  const absl::Duration end = SteadyNow() + kTestTimeout;
  while (state() != v1::HOST_STATE_SILENT && SteadyNow() < end) std::this_thread::yield();
  EXPECT_EQ(state(), v1::HOST_STATE_SILENT);
}

TEST_F(FleetTest, TakesANewProcessForTheSameHostUnlessTheOldOneReportsAgain) {
  Fleet fleet(serving().service, {.hosts = {.is_of_one_machine = true}});
  const auto count_after = [&fleet](uint64_t run, bool is_first) {
    v1::FolderReport report = FolderAt("/a");
    report.set_host(std::to_string(run));
    report.set_run(run);
    report.set_is_first(is_first);
    EXPECT_OK(fleet.hosts().Take("web", report));
    EXPECT_EQ(fleet.hosts().Own().size(), fleet.hosts().Read()->size());
    return fleet.hosts().Own().size();
  };
  EXPECT_EQ(count_after(1, true), 1);
  EXPECT_EQ(count_after(2, true), 1);
  EXPECT_EQ(count_after(2, false), 1);
  EXPECT_EQ(count_after(1, false), 2);
  EXPECT_EQ(count_after(2, false), 2);
}

TEST_F(FleetTest, WritesAReportOnceAndBoundsTheReports) {
  Fleet fleet(serving().service, {.hosts = {.folders_max = 2, .of_one_caller_max = 1}});
  ASSERT_OK(fleet.hosts().Take("web", FolderAt("/a")));
  const storage::Lsn written = serving().replica->engine().appended_lsn();
  ASSERT_OK(fleet.hosts().Take("web", FolderAt("/a")));
  EXPECT_EQ(serving().replica->engine().appended_lsn(), written);
  const auto is_too_many = StatusIs(absl::StatusCode::kResourceExhausted);
  EXPECT_THAT(fleet.hosts().Take("web", FolderAt("/b")), is_too_many);
  EXPECT_OK(fleet.hosts().Take("other", FolderAt("/b")));
  EXPECT_THAT(fleet.hosts().Take("third", FolderAt("/b")), is_too_many);
  EXPECT_THAT(fleet.hosts().Take("web", FolderAt(std::string(kFolderReportBytesMax, 'a'))),
              StatusIs(absl::StatusCode::kInvalidArgument));
}

TEST_F(FleetTest, RefusesAnEdgeThatIsTooOldAndListsTheWayOn) {
  Fleet& fleet = *serving().fleet;
  v1::CheckInRequest request = From("shop");
  request.mutable_report()->set_program_version("0.5.0");
  request.mutable_report()->add_mirrors()->set_phase(v1::MIRROR_PHASE_FOLLOWING);
  const absl::Status refusal = fleet.CheckIn(request);
  EXPECT_THAT(refusal, StatusIs(absl::StatusCode::kFailedPrecondition));
  const v1::EdgeStatus edge = AwaitEdge(fleet, true);
  ASSERT_EQ(edge.state(), v1::EDGE_STATE_HELD_UP);
  EXPECT_THAT(edge.problem(), testing::HasSubstr("upgrade it to 0.6.0 first"));
  EXPECT_EQ(edge.problem(), refusal.message());
  EXPECT_EQ(edge.report().mirrors(0).agreed_at_ms(), 0);
  for (const char* const version : {"0.6.0", "0.10.0", "1.0.0"}) {
    request.mutable_report()->set_program_version(version);
    EXPECT_OK(fleet.CheckIn(request)) << version;
  }
}

TEST_F(FleetTest, TakesTheLongestCheckInOfAnEdge) {
  const std::string text(4096, 'x');
  MirrorReport mirror;
  mirror.mirrored = {MirrorDirection::kUpload, std::string(kMirroredPrefixBytesMax, 'p')};
  mirror.phase = MirrorPhase::kStopped;
  mirror.problem = absl::FailedPreconditionError(text);
  mirror.root.emplace();
  mirror.agreed_at = mirror.waiting_since = WallNow();
  mirror.stop_id = mirror.waiting_count = mirror.copied_count = mirror.undone_count = UINT64_MAX;
  mirror.confirmed = mirror.expired_count = UINT64_MAX;
  mirror.questions = {UINT64_MAX, std::vector(MergeQuestions::kNamedMax, text), UINT64_MAX};
  for (size_t count = 1; count <= kMirroredPrefixesMax; ++count) {
    v1::CheckInRequest request =
        CheckInOf(std::string(255, 'n'), std::vector(count, mirror), WallNow());
    // This stands for what the report says of the machine and its certificates.
    request.mutable_report()->set_issuer_key_id(std::string(400, 'k'));
    EXPECT_OK(serving().fleet->CheckIn(request)) << count;
  }
}

TEST_F(FleetTest, RefusesAnEdgeTooManyAndALongCheckIn) {
  Fleet fleet(serving().service, {.edges_max = 1});
  EXPECT_OK(fleet.CheckIn(From("one")));
  EXPECT_THAT(fleet.CheckIn(From("two")), StatusIs(absl::StatusCode::kResourceExhausted));
  EXPECT_OK(fleet.CheckIn(From("one")));
  EXPECT_THAT(fleet.CheckIn(From(std::string(1024, 'n'))),
              StatusIs(absl::StatusCode::kInvalidArgument));
}

}  // namespace
}  // namespace slipstream::node
