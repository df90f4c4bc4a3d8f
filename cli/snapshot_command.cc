#include "cli/snapshot_command.h"

namespace slipstream::cli {

void SnapshotCommand::Register(CommandLine& line) {
  CLI::App& snapshot = line.AddWithActions(
      {.name = "snapshot",
       .help = {.group = "Snapshots",
                .summary = "Make backups, check them, and go back to one",
                .details = "A snapshot is the data of one node at one moment, as a directory. It "
                           "may be renamed, copied\nor reached by a link. Each action has a help "
                           "of its own.",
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
