// RunCommand: runs a Command on this node's store, so that no other write comes in between.
//
// It takes no lock. It reads the key, and writes on the condition that the key is unchanged; if it
// has changed, it begins anew. The waits for the disk and for the level are its caller's.
#ifndef SLIPSTREAM_NODE_SERVICE_COMMAND_RUN_H_
#define SLIPSTREAM_NODE_SERVICE_COMMAND_RUN_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "gossip/marks/window.h"
#include "node/record/command.h"
#include "node/service/operation.h"
#include "node/service/service.h"
#include "storage/entry.h"
#include "storage/options.h"
#include "storage/precondition.h"

namespace slipstream::node {

// Why an increment is refused; reasons as those of base/error_reason.h.
inline constexpr absl::string_view kReasonNotANumber = "NOT_A_NUMBER";
inline constexpr absl::string_view kReasonNumberOverflow = "NUMBER_OVERFLOW";

// What a command has done.
struct Effect {
  enum class Wrote {
    kNothing,
    kSameState,  // The leader has signed the state that it reports.
    kCommand,
  };
  Wrote wrote = Wrote::kNothing;
  bool needs_poll = false;    // The command has not run, and the other fields say nothing.
  absl::Status refusal = {};  // Why the key's state does not allow the command.
  CommandResult result = {};
  storage::Lsn lsn = 0;  // All of this may be lost in a crash until that is durable.
};

// Whether the leader has polled the voters for this call, and has their newest version of its key.
enum class Polled { kNo, kYes };

// All functions are thread-safe.

// INVALID_ARGUMENT (SERIAL_ONE_KEY), which says `what` the call has.
absl::Status NotOneKey(absl::string_view what);
// Returns the command of a Transact. Errors as that, and as CheckForm.
absl::StatusOr<Command> CommandOf(absl::Span<const storage::Precondition> preconditions,
                                  absl::Span<const Operation> operations);
// INVALID_ARGUMENT if `command` is beyond a limit.
absl::Status CheckCommand(const Command& command, const storage::Limits& limits);

// Runs `command`, which is checked, and may wait for the disk to read. With a term in `lead` it
// signs within that window, and without a poll it only writes: blindly, or over a version of its
// term. After an error the key is as it was: OUT_OF_RANGE if the window has passed; others as
// Replica::Transact.
absl::StatusOr<Effect> RunCommand(const Service& service, const Command& command,
                                  const gossip::Lead& lead, Polled polled = Polled::kNo,
                                  Behind behind = Behind::kRefused);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_COMMAND_RUN_H_
