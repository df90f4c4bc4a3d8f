#include "node/redis/commands/scan_request.h"

#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kPatternCostMax = 256;

}  // namespace

absl::StatusOr<ScanRequest> ParseScanRequest(Words words) {
  ScanRequest request;
  if (!absl::SimpleAtoi(words[0], &request.cursor)) return Error("ERR invalid cursor");
  for (words.remove_prefix(1); words.size() >= 2; words.remove_prefix(2)) {
    if (absl::EqualsIgnoreCase(words[0], "match")) {
      SLIP_ASSIGN_OR_RETURN(request.pattern, PatternOf(words[1]));
    } else if (absl::EqualsIgnoreCase(words[0], "count")) {
      SLIP_ASSIGN_OR_RETURN(request.count, IntegerOf(words[1]));
    } else if (absl::EqualsIgnoreCase(words[0], "type")) {
      request.type = absl::AsciiStrToLower(words[1]);
    } else {
      break;
    }
  }
  if (!words.empty() || request.count < 1) return SyntaxError();
  return request;
}

absl::StatusOr<Glob> PatternOf(absl::string_view word) {
  Glob pattern(word.substr(0, kGlobBytesMax));
  if (word.size() <= kGlobBytesMax && pattern.cost() <= kPatternCostMax) return pattern;
  return Refusal(absl::StrCat("ERR a pattern has at most ", kGlobBytesMax, " bytes, and ",
                              kPatternCostMax, " from its first wildcard on"));
}

}  // namespace slipstream::node::redis
