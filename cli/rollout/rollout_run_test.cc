#include "cli/rollout/rollout_run.h"

#include <vector>

#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using Code = absl::StatusCode;

v1::Rollout RolloutWith(const std::vector<v1::HostState>& states) {
  v1::Rollout rollout;
  rollout.set_version("new");
  for (const v1::HostState state : states) {
    v1::FolderHost& host = *rollout.add_hosts();
    host.set_name("web");
    host.set_state(state);
  }
  return rollout;
}

Code Verdict(const v1::Rollout& rollout, bool is_patient, bool allows_missing = false) {
  return JudgeRollout(rollout, {"c/", "new", allows_missing}, is_patient).code();
}

TEST(RolloutRunTest, PassesOnlyIfAHostRunsTheVersionAndNoConnectedOneAnother) {
  EXPECT_EQ(Verdict(RolloutWith({v1::HOST_STATE_RUNS, v1::HOST_STATE_AWAY}), true), Code::kOk);
  EXPECT_EQ(Verdict(RolloutWith({v1::HOST_STATE_RUNS, v1::HOST_STATE_BEHIND}), false, true),
            Code::kUnavailable);
  EXPECT_EQ(Verdict(RolloutWith({v1::HOST_STATE_BEHIND, v1::HOST_STATE_REFUSES}), true, true),
            Code::kFailedPrecondition);
  EXPECT_EQ(Verdict(RolloutWith({v1::HOST_STATE_AWAY}), false, true), Code::kFailedPrecondition);
}

TEST(RolloutRunTest, WaitsForMissingHostsAndThenNeedsTheFlag) {
  for (const v1::HostState missing : {v1::HOST_STATE_SILENT, v1::HOST_STATE_UNREPORTED}) {
    const v1::Rollout rollout = RolloutWith({v1::HOST_STATE_RUNS, missing});
    EXPECT_EQ(Verdict(rollout, true, true), Code::kUnavailable);
    EXPECT_EQ(Verdict(rollout, false), Code::kFailedPrecondition);
    EXPECT_EQ(Verdict(rollout, false, true), Code::kOk);
  }
}

TEST(RolloutRunTest, WaitsForAnEdgeThatMayReconnectAndEndsAtALaterVersion) {
  v1::Rollout rollout = RolloutWith({v1::HOST_STATE_RUNS, v1::HOST_STATE_AWAY});
  rollout.mutable_hosts(1)->set_awaited(true);
  EXPECT_EQ(Verdict(rollout, false, true), Code::kUnavailable);
  rollout.set_version("newer");
  EXPECT_EQ(Verdict(rollout, true), Code::kAborted);
}

}  // namespace
}  // namespace slipstream::cli
