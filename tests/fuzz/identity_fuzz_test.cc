// The URI of a certificate: what is read can be written and read again, and a query always limits.

#include <cstddef>
#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "node/tls/identity.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using slipstream::node::ParseIdentity;
  const absl::string_view uri(reinterpret_cast<const char*>(data), size);
  const auto identity = ParseIdentity(uri);
  if (!identity.ok()) return 0;
  SLIP_CHECK(identity->grants.is_limited() == absl::StrContains(uri, '?'));
  SLIP_CHECK(ParseIdentity(ToUri(*identity)) == identity);
  return 0;
}
