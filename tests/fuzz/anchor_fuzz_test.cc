// The anchor of a mirror, and its prefixes: what is taken is in its one form, and within its
// limits.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "base/check.h"
#include "node/mirror/state/anchor.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace node = slipstream::node;
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto anchor = node::ParseAnchor(text)) SLIP_CHECK(ToString(*anchor) == text);
  if (const auto anchor = node::ParseRemoved(text)) SLIP_CHECK(RemovedToString(*anchor) == text);
  if (const auto pairing = node::ParsePairing(text))
    SLIP_CHECK(node::ParsePairing(ToString(*pairing)) == pairing);
  std::vector<node::MirroredPrefix> prefixes;
  if (!AddMirroredPrefixes(node::MirrorDirection::kDownload, text, prefixes).ok()) return 0;
  SLIP_CHECK(prefixes.size() <= node::kMirroredPrefixesMax);
  for (const node::MirroredPrefix& each : prefixes)
    SLIP_CHECK(!each.range().Contains(node::AnchorKeyOf(each.prefix)));
  return 0;
}
