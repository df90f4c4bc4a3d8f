// Voters that live, but whose disks keep them from working.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gossip/condition.h"
#include "gossip/members/fitness.h"
#include "gtest/gtest.h"
#include "node/store/disk_watch.h"
#include "tests/replica/serial_fixture.h"

namespace slipstream::node {
namespace {

class UnfitVoterTest : public SerialFixture {
 protected:
  bool Can(size_t index, gossip::Duty duty) {
    return cluster_.at(index).FitnessAt(cluster_.now()).Can(duty);
  }
  DiskWatch& WatchOf(size_t node) { return cluster_.at(node).store().disk(); }

  // Has the watch of `node` find a sync that has lasted for `time`.
  void Stall(size_t node, absl::Duration time) {
    const DiskWatch::Operation sync(&WatchOf(node));
    for (; time > absl::ZeroDuration(); time -= DiskWatch::kPeriod) {
      WatchOf(node).Look(DiskWatch::Space::kEnough);
    }
  }

  void ExpectReplacedAndNamed(absl::string_view words) {
    cluster_.Run(absl::Seconds(2));
    EXPECT_FALSE(Can(leader_, gossip::Duty::kLead));
    EXPECT_FALSE(Can(leader_, gossip::Duty::kTakeClients));
    EXPECT_NE(Elect(nodes_[1])[0], leader_);
    const auto names = [words](absl::string_view name) {
      return testing::Contains(testing::StartsWith(absl::StrCat("the disk of ", name, " ", words)));
    };
    std::vector<std::string> own;
    const gossip::Fitness fitness = cluster_.at(leader_).FitnessAt(cluster_.now());
    for (const gossip::Condition& each : fitness.conditions) own.push_back(Describe(each));
    EXPECT_THAT(own, names("this node"));
    for (const size_t node : nodes_) {
      if (node == leader_) continue;
      EXPECT_THAT(ViewOf(node).problems, names(absl::StrCat("name", leader_)));
    }
  }

  // From now on the leader's heartbeats name a step, which rises by `rise` each time.
  void KeepBusy(uint64_t rise) {
    cluster_.observer = [this, rise, step = uint64_t{1}](size_t, size_t to, const PeerRequest&,
                                                         PeerResponse& response) mutable {
      if (to != leader_) return;
      step += rise;
      if (auto* told = std::get_if<AskStandingResponse>(&response)) {
        told->heartbeat.busy_step = step;
      }
      if (auto* told = std::get_if<ExchangeRootsResponse>(&response)) {
        told->heartbeat.busy_step = step;
      }
    };
  }

  const std::vector<size_t> nodes_ = Elect();
  const size_t leader_ = nodes_[0];
};

TEST_F(UnfitVoterTest, ALeaderWithAFullDiskIsReplaced) {
  WatchOf(leader_).Look(DiskWatch::Space::kNone);
  ExpectReplacedAndNamed("is full");
}

TEST_F(UnfitVoterTest, OneWithoutAFreeByteEntersTheNextEpoch) {
  storage::MemoryFileSystem& disk = cluster_.disk(leader_);
  disk.set_capacity_bytes(disk.used_bytes());
  WatchOf(leader_).Look(DiskWatch::Space::kNone);
  Rest();
  ASSERT_NE(Elect(nodes_[1])[0], leader_);
  EXPECT_EQ(ViewOf(leader_).number, ViewOf(nodes_[1]).number);
}

TEST_F(UnfitVoterTest, OneThatCannotSaveTheNextEpochSeesItsPeersReadyAndLetsNoCallWait) {
  cluster_.disk(leader_).set_capacity_bytes(1);
  WatchOf(leader_).Look(DiskWatch::Space::kNone);
  Rest();
  ASSERT_EQ(Show(nodes_[1], Get("k")), "absent");
  Rest();
  ASSERT_LT(ViewOf(leader_).number, ViewOf(nodes_[1]).number);
  const ClusterView view = cluster_.at(leader_).cluster();
  EXPECT_FALSE(view.is_changing);
  for (const MemberState& member : view.members)
    EXPECT_TRUE(member.self || member.phase == MemberPhase::kReady) << member.endpoint;
}

TEST_F(UnfitVoterTest, ALeaderWithASlowDiskIsReplaced) {
  Stall(leader_, DiskWatch::kSlowSum);
  ExpectReplacedAndNamed("is very slow");
}

TEST_F(UnfitVoterTest, ALeaderWithAHangingDiskIsReplacedAndRefusesCalls) {
  Stall(leader_, DiskWatch::kHangTime);
  EXPECT_EQ(Show(leader_, Get("k")), gossip::kReasonLevelUnreachable);
  ExpectReplacedAndNamed("hangs");
  EXPECT_FALSE(cluster_.Seen(nodes_[1], leader_).reachable);
}

TEST_F(UnfitVoterTest, TheLeaderStaysIfMostDisksAreFull) {
  for (const size_t node : {leader_, nodes_[1]}) WatchOf(node).Look(DiskWatch::Space::kNone);
  Rest();
  EXPECT_EQ(Show(nodes_[2], Get("k")), "absent");
  for (const size_t node : nodes_) EXPECT_TRUE(Can(node, gossip::Duty::kLead));
}

TEST_F(UnfitVoterTest, FullNodesKeepTheirClientsOnlyIfAllAreFull) {
  for (const size_t node : {leader_, nodes_[1]}) WatchOf(node).Look(DiskWatch::Space::kNone);
  Rest();
  EXPECT_FALSE(Can(leader_, gossip::Duty::kTakeClients));
  WatchOf(nodes_[2]).Look(DiskWatch::Space::kNone);
  Rest();
  for (const size_t node : nodes_) EXPECT_TRUE(Can(node, gossip::Duty::kTakeClients));
}

TEST_F(UnfitVoterTest, AHangingDiskRefusesEveryCallSoThatItsClientMovesOn) {
  Stall(leader_, DiskWatch::kHangTime);
  absl::Status admitted;
  cluster_.at(leader_).Admit({}, gossip::Level::kOne, absl::Seconds(5),
                             [&admitted](const absl::Status& status) { admitted = status; });
  EXPECT_THAT(admitted, HasReason(gossip::kReasonLevelUnreachable));
}

TEST_F(UnfitVoterTest, AHangingDiskLeavesReadsToOthersOnlyWhileTheyCall) {
  const DiskWatch::Operation sync(&WatchOf(leader_));
  for (absl::Duration time; time < absl::Seconds(10); time += DiskWatch::kPeriod)
    WatchOf(leader_).Look(DiskWatch::Space::kEnough);
  EXPECT_OK(cluster_.at(leader_).CheckDuty(gossip::Duty::kRead));
  EXPECT_TRUE(Can(leader_, gossip::Duty::kRead));
  cluster_.Run(absl::Seconds(2));
  EXPECT_THAT(cluster_.at(leader_).CheckDuty(gossip::Duty::kRead),
              HasReason(gossip::kReasonLevelUnreachable));
}

TEST_F(UnfitVoterTest, AHangingDiskLeavesReadsToPeersThatCallWhateverItsLastViewSays) {
  cluster_.Isolate(leader_, true);
  Rest();
  const DiskWatch::Operation sync(&WatchOf(leader_));
  for (absl::Duration time; time < absl::Seconds(10); time += DiskWatch::kPeriod)
    WatchOf(leader_).Look(DiskWatch::Space::kEnough);
  WatchOf(leader_).NoteCall();
  EXPECT_THAT(cluster_.at(leader_).CheckDuty(gossip::Duty::kRead),
              HasReason(gossip::kReasonLevelUnreachable));
}

TEST_F(UnfitVoterTest, ASerialWriteIsMadeNowhereOnceItsClientHasGone) {
  struct Gone : storage::Caller {
    bool is_gone() const override { return true; }
  } gone;
  for (const size_t node : {leader_, nodes_[1]}) {
    Command put = SerialFixture::Put("k", "abandoned");
    put.caller = &gone;
    EXPECT_EQ(Show(node, put), gossip::kReasonLevelUnreachable);
    EXPECT_EQ(Show(node, Get("k")), "absent");
  }
}

TEST_F(UnfitVoterTest, AVoterThatHasLostItsDataIsNoStandIn) {
  cluster_.interceptor =
      [](size_t, size_t,
         const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    const auto* const choose = std::get_if<ChooseEpochRequest>(&request);
    if (choose == nullptr || choose->ballot.round == 0) return absl::nullopt;
    return absl::AbortedError("nobody is admitted");
  };
  Wipe(nodes_[1]);
  WatchOf(leader_).Look(DiskWatch::Space::kNone);
  Rest();
  EXPECT_TRUE(Can(leader_, gossip::Duty::kLead));
}

TEST_F(UnfitVoterTest, TheVotersReplaceALeaderThatIsStuckInOneStep) {
  KeepBusy(/*rise=*/0);
  cluster_.Run(2 * gossip::StuckCheck::kStepMax);
  EXPECT_NE(Elect(nodes_[1])[0], leader_);
}

TEST_F(UnfitVoterTest, TheyKeepOneThatIsOnlyBusy) {
  KeepBusy(/*rise=*/1);
  Rest();
  EXPECT_EQ(Elect(nodes_[1])[0], leader_);
}

TEST_F(UnfitVoterTest, AHeartbeatNamesAStepOnlyWhileThatIsUnderWay) {
  Rest();
  uint64_t step = 0;
  const size_t voter = nodes_[1];
  cluster_.disk(voter).set_write_hook(
      [&] { step = std::max(step, cluster_.at(voter).heartbeat().busy_step); });
  cluster_.Kill(leader_);
  Rest();
  EXPECT_NE(Elect(voter)[0], leader_);
  cluster_.disk(voter).set_write_hook(nullptr);
  EXPECT_NE(step, 0);
  EXPECT_EQ(cluster_.at(voter).heartbeat().busy_step, 0);
}

TEST_F(UnfitVoterTest, AVoterThatCouldNotSaveAWindowCanLeadAgainOnceItHasRoom) {
  Rest();
  Rest();
  storage::MemoryFileSystem& disk = cluster_.disk(leader_);
  disk.set_capacity_bytes(1);
  const ConfirmRequest request{.window_end = base::HlcFromTime(cluster_.now())};
  ASSERT_THAT(cluster_.Answer(nodes_[1], leader_, request, cluster_.at(leader_).store().scope()),
              HasReason(base::kReasonDiskFull));
  Rest();
  ASSERT_TRUE(cluster_.at(leader_).heartbeat().progress.cannot_lead);
  disk.set_capacity_bytes(UINT64_MAX);
  Rest();
  Rest();
  EXPECT_FALSE(cluster_.at(leader_).heartbeat().progress.cannot_lead);
}

}  // namespace
}  // namespace slipstream::node
