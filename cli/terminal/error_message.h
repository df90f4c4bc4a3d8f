// Errors told in other words: who hands one up often knows more than where it arose.
#ifndef SLIPSTREAM_CLI_TERMINAL_ERROR_MESSAGE_H_
#define SLIPSTREAM_CLI_TERMINAL_ERROR_MESSAGE_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {

// These tell the error of a call from one of slipctl itself with the same code.
absl::Status MarkAsOfCall(absl::Status status);
bool IsOfCall(const absl::Status& status);

// Returns `status`, which must not be OK, with `message`; its code and its reason stay.
absl::Status WithMessage(const absl::Status& status, absl::string_view message);

// Returns the status of work on a local device. UNAVAILABLE becomes UNKNOWN, as it stands for a
// node that cannot be reached.
absl::Status OfThisMachine(const absl::Status& status);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_ERROR_MESSAGE_H_
