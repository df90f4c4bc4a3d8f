#include "base/manifest_key.h"

#include <cstddef>

#include "base/digest.h"

namespace slipstream::base {

std::string VersionIdOf(absl::string_view manifest) {
  constexpr size_t kDigitCount = 16;
  return ToHex(Sha256(manifest)).substr(0, kDigitCount);
}

}  // namespace slipstream::base
