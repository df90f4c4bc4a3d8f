// check_history < FILE: checks the history of one key, a call in each line as call.h shows.
//
// Exits with 0 if it is linearizable, with 1 and a counter-example if it is not, and with 2 if the
// text is no history or the checker cannot tell.
#include <iostream>
#include <iterator>
#include <string>

#include "absl/status/status.h"
#include "tests/linearizability/call.h"
#include "tests/linearizability/checker.h"

int main() {
  namespace linearizability = slipstream::linearizability;
  const std::string text(std::istreambuf_iterator<char>(std::cin), {});
  const auto history = linearizability::ParseHistory(text);
  const absl::Status verdict = history.ok() ? linearizability::Check(*history) : history.status();
  if (verdict.ok()) return 0;
  std::cout << verdict.message() << "\n";
  return absl::IsFailedPrecondition(verdict) ? 1 : 2;
}
