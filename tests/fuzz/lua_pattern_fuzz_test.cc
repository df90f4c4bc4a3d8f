// The patterns of scripts give what those of Lua's own library give. The lines of an input are a
// text, a pattern, a replacement and a number.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "node/redis/lua/reference.h"

namespace slipstream::node::redis {
namespace {

// Lua's own matcher recurses without a bound, and its arithmetic on huge positions overflows.
constexpr size_t kInputBytesMax = 200;
constexpr size_t kNumberBytesMax = 2;

void CheckPattern(absl::string_view input) {
  std::vector<absl::string_view> lines = absl::StrSplit(input.substr(0, kInputBytesMax), '\n');
  lines.resize(4, "");
  lines[3] = lines[3].substr(0, kNumberBytesMax);
  if (const auto notes = RunBothWays(kPatternCalls, lines); notes.has_value())
    SLIP_CHECK(notes->of_script == notes->of_lua);
}

}  // namespace
}  // namespace slipstream::node::redis

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  slipstream::node::redis::CheckPattern({reinterpret_cast<const char*>(data), size});
  return 0;
}
