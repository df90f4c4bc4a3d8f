#include "cli/snapshot_command.h"

namespace slipstream::cli {

void SnapshotCommand::Register(CommandLine& line) {
  CLI::App& snapshot = line.AddWithActions(
      {.name = "snapshot",
       .help = {.group = "Snapshots",
                .summary = "Create, verify and restore backups",
                .details =
                    "A snapshot is a point-in-time backup of one node, as a directory. It may be\n"
                    "renamed, copied or symlinked. Each action has its own --help.",
                .examples = {"slipctl snapshot fetch /backup", "slipctl snapshot list /backup",
                             "slipctl snapshot restore --help"}}});
  // The help shows the actions in this order.
  fetch_.Register(line, snapshot);
  save_.Register(line, snapshot);
  list_.Register(line, snapshot);
  verify_.Register(line, snapshot);
  revert_.Register(line, snapshot);
  restore_.Register(line, snapshot);
}

}  // namespace slipstream::cli
