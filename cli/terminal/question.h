// Questions to the person at the terminal, before something that cannot be taken back.
#ifndef SLIPSTREAM_CLI_TERMINAL_QUESTION_H_
#define SLIPSTREAM_CLI_TERMINAL_QUESTION_H_

#include <istream>
#include <ostream>

#include "absl/strings/string_view.h"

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

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_QUESTION_H_
