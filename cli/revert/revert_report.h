// What a revert says before it writes, and afterwards. The JSON: docs/slipctl.md.
#ifndef SLIPSTREAM_CLI_REVERT_REVERT_REPORT_H_
#define SLIPSTREAM_CLI_REVERT_REVERT_REPORT_H_

#include <optional>
#include <string>
#include <vector>

#include "cli/revert/change_writer.h"
#include "cli/revert/plan.h"
#include "cli/terminal/json.h"
#include "cli/terminal/session.h"
#include "cli/terminal/table.h"
#include "node/backup/snapshot_info.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// All that is known of a revert so far.
struct RevertReport {
  node::SnapshotInfo snapshot;
  RevertScope scope;
  Nodes nodes;  // The first is the one that it compares with.
  v1::Level level = v1::LEVEL_UNSPECIFIED;
  RevertPlan plan;
  std::optional<RevertOutcome> outcome;  // None until the plan is agreed to.
  std::string undo_path;                 // Absolute; empty while nothing was saved.
  bool is_done = false;                  // All is written, and at the level.
  std::vector<std::string> away;         // The members that the node did not reach at the end.
};

// Returns the first few of `keys`, in quotes.
std::string Examples(const KeyTally& keys);
// Returns a row for each kind of change: its name, its count and examples. `put_word` names the
// put of a key that the node lacks.
Table PlanTable(const RevertPlan& plan, const char* put_word);

std::string RevertPlanText(const RevertReport& report);
// These two are also for a revert that has ended early. The text needs an outcome.
std::string RevertOutcomeText(const RevertReport& report);
Json RevertJson(const RevertReport& report);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REVERT_REVERT_REPORT_H_
