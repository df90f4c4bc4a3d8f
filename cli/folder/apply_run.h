// One run of slipctl apply: it plans, asks, takes its turn, writes, and waits for the edges or
// hosts. What users may rely on: docs/folders.md.
#ifndef SLIPSTREAM_CLI_FOLDER_APPLY_RUN_H_
#define SLIPSTREAM_CLI_FOLDER_APPLY_RUN_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/terminal/question.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

struct ApplyOptions {
  std::string directory;
  std::string prefix;
  std::string message;
  std::vector<std::string> excluded;
  Consent consent = Consent::kAsked;
  bool prunes = false;
  bool allows_empty = false;
  bool allows_readable = false;
  bool allows_private = false;
  bool allows_behind = false;
  bool is_dry_run = false;
  bool waits = false;  // For the edges.
  bool waits_for_hosts = false;
  bool allows_missing = false;
};

// ABORTED if another apply has come in between. DEADLINE_EXCEEDED if the turn, a majority or an
// edge has not come within the session's timeout.
absl::Status Apply(const ApplyOptions& options, Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_APPLY_RUN_H_
