#include "cli/snapshot_command.h"

#include <memory>
#include <utility>
#include <vector>

#include "cli/revert_action.h"
#include "cli/snapshot/fetch_action.h"
#include "cli/snapshot/list_action.h"
#include "cli/snapshot/restore_action.h"
#include "cli/snapshot/save_action.h"
#include "cli/snapshot/verify_action.h"
#include "cli/terminal/action.h"

namespace slipstream::cli {

void RegisterSnapshotCommand(CommandLine& line) {
  // In the order of the help.
  std::vector<std::unique_ptr<Action>> actions;
  actions.push_back(MakeFetchAction());
  actions.push_back(MakeSaveAction());
  actions.push_back(MakeListAction());
  actions.push_back(MakeVerifyAction());
  actions.push_back(MakeRevertAction());
  actions.push_back(MakeRestoreAction());
  line.AddWithActions(
      {.name = "snapshot",
       .help = {.group = "Snapshots",
                .summary = "Make backups, check them, and go back to one",
                .details = "A snapshot is the data of one node at one moment, as a directory. It "
                           "may be renamed, copied\nor reached by a link. Each action has a help "
                           "of its own.",
                .examples = {"slipctl snapshot fetch /backup", "slipctl snapshot list /backup",
                             "slipctl snapshot restore --help"}}},
      std::move(actions));
}

}  // namespace slipstream::cli
