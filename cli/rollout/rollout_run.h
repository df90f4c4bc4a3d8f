// What slipctl rollout and apply ask of the hosts' reports. What users may rely on:
// docs/folders.md.
#ifndef SLIPSTREAM_CLI_ROLLOUT_ROLLOUT_RUN_H_
#define SLIPSTREAM_CLI_ROLLOUT_ROLLOUT_RUN_H_

#include <string>

#include "absl/status/status.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

inline constexpr char kAllowMissingHelp[] = "Pass over silent hosts, and edges without a report";

struct RolloutGoal {
  std::string prefix;
  std::string version;  // As base::VersionIdOf.
  bool allows_missing = false;
};

// Returns OK only if every connected host runs the version, and one does. UNAVAILABLE while that
// may still come, ABORTED if there is another version, and FAILED_PRECONDITION if a host refuses
// it. Missing hosts are UNAVAILABLE while `is_patient`, and then FAILED_PRECONDITION too.
absl::Status JudgeRollout(const v1::Rollout& rollout, const RolloutGoal& goal, bool is_patient);

// Repeats that for the session's timeout at most. `seen` gets the last answer.
absl::Status AwaitRolloutAtHosts(const RolloutGoal& goal, const Session& session,
                                 v1::Rollout& seen);

// Looks once, and writes to standard error. A node that cannot tell has nothing to warn of.
void WarnOfRefusals(const std::string& prefix, const Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_ROLLOUT_ROLLOUT_RUN_H_
