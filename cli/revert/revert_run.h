// Revert: makes a range of a running cluster equal to a snapshot's, by ordinary new writes.
//
// It finds a node (revert_node.h), verifies the snapshot, compares the two (plan.h), asks, writes
// (change_writer.h), and waits for the level. Before the answer it changes nothing. After a crash
// at any later point, some batches are written, the undo file has all that they have replaced, and
// another run finds what is left. What users are promised: docs/slipctl.md, "revert".
#ifndef SLIPSTREAM_CLI_REVERT_REVERT_RUN_H_
#define SLIPSTREAM_CLI_REVERT_REVERT_RUN_H_

#include <string>

#include "absl/status/status.h"
#include "cli/client/consistency.h"
#include "cli/revert/plan.h"
#include "cli/terminal/question.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

struct RevertOptions {
  std::string snapshot_path;
  RevertScope scope;
  Consistency consistency;  // With a level.
  Consent consent = Consent::kAsked;
  bool is_forced = false;  // The snapshot may be of another cluster, or lack values.
  std::string undo_path;   // Empty: a new name in the working directory.
};

absl::Status Revert(const RevertOptions& options, Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REVERT_REVERT_RUN_H_
