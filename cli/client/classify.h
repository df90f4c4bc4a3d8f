// What an error means: whether to ask the same node again or the next one, and whether a write may
// be done. Nothing else in slipctl decides that. The table: tests/clients/verdicts.tsv.
#ifndef SLIPSTREAM_CLI_CLIENT_CLASSIFY_H_
#define SLIPSTREAM_CLI_CLIENT_CLASSIFY_H_

#include "absl/status/status.h"
#include "cli/client/call_error.h"

namespace slipstream::cli {

struct ErrorMeaning {
  bool retry_here = false;
  bool try_next = false;
  bool may_be_done = false;
};

// An error of slipctl itself means "not yet" if it is UNAVAILABLE or DEADLINE_EXCEEDED.
ErrorMeaning Classify(const absl::Status& status);

// Returns whether a call that ended with `status` has certainly had no effect, and another node may
// do it.
bool IsForAnotherNode(const absl::Status& status, Effect effect);

// Returns whether a command that waits should go on: it also outlasts a wrong clock, or the lack of
// some writes.
bool IsTransient(const absl::Status& status);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_CLASSIFY_H_
