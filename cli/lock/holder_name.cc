#include "cli/lock/holder_name.h"

#include <unistd.h>

#include <climits>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/random/random.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// A host's name may have 255 bytes on other systems than Linux.
constexpr size_t kHolderNameBytesMax = 300;
constexpr size_t kRandomDigitCount = 16;

}  // namespace

std::string NewHolderName() {
  char host[HOST_NAME_MAX + 1] = {};
  ::gethostname(host, HOST_NAME_MAX);
  absl::BitGen rng;
  return absl::StrCat(host, ":", ::getpid(), ":", FormatId(absl::Uniform<uint64_t>(rng)));
}

bool IsHolderName(absl::string_view value) {
  if (value.size() > kHolderNameBytesMax) return false;
  const std::vector<absl::string_view> parts = absl::StrSplit(value, ':');
  return parts.size() == 3 && !parts[1].empty() && absl::c_all_of(parts[1], absl::ascii_isdigit) &&
         parts[2].size() == kRandomDigitCount && absl::c_all_of(parts[2], absl::ascii_isxdigit);
}

}  // namespace slipstream::cli
