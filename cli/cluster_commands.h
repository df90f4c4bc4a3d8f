// root, status, members, wait and explain: what the cluster is, and whether its copies agree.
#ifndef SLIPSTREAM_CLI_CLUSTER_COMMANDS_H_
#define SLIPSTREAM_CLI_CLUSTER_COMMANDS_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/consistency_flags.h"
#include "cli/report/cluster_report.h"
#include "cli/report/verdict.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class ClusterCommands {
 public:
  // Adds the commands to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  void RegisterRoot(CommandLine& line);
  void RegisterWait(CommandLine& line);
  void RegisterExplain(CommandLine& line);

  absl::StatusOr<ExitCode> Root(Session& session) const;
  absl::StatusOr<ExitCode> Status(Session& session) const;
  absl::StatusOr<ExitCode> Wait(Session& session) const;
  absl::StatusOr<ExitCode> WaitForRoots(Session& session) const;
  absl::StatusOr<ExitCode> WaitForWrites(Session& session) const;
  absl::StatusOr<ExitCode> Explain(Session& session) const;
  void PrintRoots(const v1::RootResponse& roots, const Verdict& verdict, Session& session) const;
  Detail detail() const { return verbose_ ? Detail::kAll : Detail::kShort; }

  bool verbose_ = false;
  bool converged_ = false;
  bool mirrored_ = false;
  bool voters_ = false;
  std::string version_text_;
  ConsistencyFlags consistency_;
  std::string key_;
  std::string prefix_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLUSTER_COMMANDS_H_
