// Questions to the person at the terminal, before something that cannot be taken back.
#ifndef SLIPSTREAM_CLI_TERMINAL_QUESTION_H_
#define SLIPSTREAM_CLI_TERMINAL_QUESTION_H_

#include <istream>
#include <ostream>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

enum class Consent {
  kAsked,  // At the terminal.
  kGiven,  // By --yes.
};

// Returns whether somebody can be asked: standard input and standard error are a terminal.
bool CanAsk();

// Writes `question` to `error`, and returns whether the line that `in` answers with says yes. All
// else is a no, also an empty line and the end of the input.
bool IsAnsweredYes(absl::string_view question, std::istream& in, std::ostream& error);

// Returns OK if the user has agreed, beforehand or when asked now. `plan` precedes the question.
absl::Status Confirm(absl::string_view plan, Consent consent, Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_QUESTION_H_
