#include "cli/terminal/question.h"

#include <unistd.h>

#include <string>

#include "absl/strings/ascii.h"
#include "cli/terminal/exit_code.h"

namespace slipstream::cli {

bool CanAsk() { return ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1; }

bool IsAnsweredYes(absl::string_view question, std::istream& in, std::ostream& error) {
  error << question << " [y/N] " << std::flush;
  std::string line;
  // Nobody has ended the line of the question then.
  if (!std::getline(in, line)) error << "\n";
  const std::string answer = absl::AsciiStrToLower(absl::StripAsciiWhitespace(line));
  return answer == "y" || answer == "yes";
}

absl::Status Confirm(absl::string_view plan, Consent consent, Session& session) {
  if (consent == Consent::kGiven) return absl::OkStatus();
  session.error << plan;
  if (!CanAsk())
    return UsageError("nothing was changed: there is no terminal to confirm at; add --yes");
  if (IsAnsweredYes("Go on?", session.in, session.error)) return absl::OkStatus();
  return absl::CancelledError("nothing was changed");
}

}  // namespace slipstream::cli
