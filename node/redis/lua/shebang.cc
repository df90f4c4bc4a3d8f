#include "node/redis/lua/shebang.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"

namespace slipstream::node::redis {
namespace {

// They concern states and modes of Redis that a node does not have.
constexpr absl::string_view kIdleFlags[] = {"allow-cross-slot-keys", "allow-oom", "allow-stale",
                                            "no-cluster"};

}  // namespace

absl::StatusOr<Shebang> ParseShebang(absl::string_view source) {
  if (!absl::StartsWith(source, "#!")) return Shebang{.body = source};
  const size_t end = source.find('\n');
  if (end == source.npos) return absl::InvalidArgumentError("Invalid script shebang");
  const std::vector<absl::string_view> words =
      absl::StrSplit(source.substr(0, end), absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
  if (words[0] != "#!lua")
    return absl::InvalidArgumentError(
        absl::StrCat("Unexpected engine in script shebang: ", words[0]));
  Shebang shebang = {.body = source.substr(end)};
  for (absl::string_view option : absl::MakeSpan(words).subspan(1)) {
    if (!absl::ConsumePrefix(&option, "flags="))
      return absl::InvalidArgumentError(absl::StrCat("Unknown lua shebang option: ", option));
    if (option.empty()) continue;
    for (const absl::string_view flag : absl::StrSplit(option, ',')) {
      if (flag == "no-writes") {
        shebang.forbids_writes = true;
      } else if (std::count(std::begin(kIdleFlags), std::end(kIdleFlags), flag) == 0) {
        return absl::InvalidArgumentError(
            absl::StrCat("Unexpected flag in script shebang: ", flag));
      }
    }
  }
  return shebang;
}

}  // namespace slipstream::node::redis
