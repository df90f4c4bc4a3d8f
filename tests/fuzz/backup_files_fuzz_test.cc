// The files `origin` and `restored` from hostile bytes: refused, or written again as they were. The
// checksum is made to fit.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "gossip/marks/token.h"
#include "node/backup/origin_file.h"
#include "node/files/restored_file.h"

namespace slipstream::node {
namespace {

template <typename Decode, typename Encode>
void Check(absl::string_view magic, absl::string_view checked, Decode decode, Encode encode) {
  std::string bytes(magic);
  gossip::AppendLittle(base::Crc32c(checked), bytes);
  absl::StrAppend(&bytes, checked);
  const auto file = decode(bytes);
  SLIP_CHECK(file.ok() ? encode(*file) == bytes : absl::IsDataLoss(file.status()));
}

}  // namespace
}  // namespace slipstream::node

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace node = slipstream::node;
  const absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  node::Check(node::kOriginMagic, bytes, node::DecodeOriginFile, node::EncodeOriginFile);
  node::Check(node::kRestoredMagic, bytes, node::DecodeRestoredFile, node::EncodeRestoredFile);
  return 0;
}
