// slipctl, the command line of Slipstream. Start reading with command_line.h.

#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <string>
#include <vector>

#include "cli/accept_loss_command.h"
#include "cli/cert_command.h"
#include "cli/cluster_commands.h"
#include "cli/diff_command.h"
#include "cli/export_command.h"
#include "cli/folder/apply_command.h"
#include "cli/folder/rollout_command.h"
#include "cli/folder/sync_command.h"
#include "cli/import_command.h"
#include "cli/inspect_command.h"
#include "cli/key_commands.h"
#include "cli/lock_command.h"
#include "cli/member_command.h"
#include "cli/mirror/mirror_command.h"
#include "cli/proof_commands.h"
#include "cli/redis/failover_command.h"
#include "cli/redis/user_command.h"
#include "cli/scan_commands.h"
#include "cli/snapshot_command.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/session.h"
#include "cli/watch_command.h"
#include "node/tls/openssl_exit.h"
#include "node/tls/transport_security.h"

namespace {

// Colours are for people: at a terminal that has them, unless NO_COLOR says no (no-color.org).
slipstream::cli::Colors ColorsOfOutput() {
  const auto variable = [](const char* name) {
    return absl::NullSafeStringView(std::getenv(name));
  };
  const bool wanted = variable("NO_COLOR").empty() && !variable("TERM").empty() &&
                      variable("TERM") != "dumb" && isatty(STDOUT_FILENO) == 1;
  return wanted ? slipstream::cli::Colors::kOn : slipstream::cli::Colors::kOff;
}

}  // namespace

int main(int argc, char** argv) {
  slipstream::node::KeepOpenSslAtExit();
  std::ios::sync_with_stdio(false);
  slipstream::cli::KeyCommands key_commands;
  slipstream::cli::ScanCommands scan_commands;
  slipstream::cli::ImportCommand import_command;
  slipstream::cli::ExportCommand export_command;
  slipstream::cli::WatchCommand watch_command;
  slipstream::cli::LockCommand lock_command;
  slipstream::cli::ApplyCommand apply_command;
  slipstream::cli::SyncCommand sync_command;
  slipstream::cli::RolloutCommand rollout_command;
  slipstream::cli::ClusterCommands cluster_commands;
  slipstream::cli::MemberCommand member_command;
  slipstream::cli::FailoverCommand failover_command;
  slipstream::cli::AcceptLossCommand accept_loss_command;
  slipstream::cli::MirrorCommand mirror_command;
  slipstream::cli::DiffCommand diff_command;
  slipstream::cli::ProofCommands proof_commands;
  slipstream::cli::SnapshotCommand snapshot_command;
  slipstream::cli::InspectCommand inspect_command;
  slipstream::cli::CertCommand cert_command;
  slipstream::cli::UserCommand user_command;
  slipstream::cli::CommandLine line;
  // Only now, as `line` has noted the environment that commands of the user's are to get. gRPC
  // would write its own lines beside ours; who looks for them sets the variable.
  setenv("GRPC_VERBOSITY", "NONE", /*replace=*/0);
  slipstream::node::AllowTls13Alone();
  key_commands.Register(line);
  scan_commands.Register(line);
  import_command.Register(line);
  export_command.Register(line);
  watch_command.Register(line);
  lock_command.Register(line);
  apply_command.Register(line);
  sync_command.Register(line);
  rollout_command.Register(line);
  cluster_commands.Register(line);
  member_command.Register(line);
  failover_command.Register(line);
  accept_loss_command.Register(line);
  mirror_command.Register(line);
  diff_command.Register(line);
  proof_commands.Register(line);
  snapshot_command.Register(line);
  inspect_command.Register(line);
  cert_command.Register(line);
  user_command.Register(line);
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  return static_cast<int>(
      line.Run(arguments,
               {.in = std::cin, .out = std::cout, .error = std::cerr, .colors = ColorsOfOutput()}));
}
