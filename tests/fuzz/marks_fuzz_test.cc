// Tokens and the file `marks` from hostile bytes: refused, or read as something whose encoding is
// stable. The checksum of the file is made to fit.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "gossip/marks/token.h"
#include "node/files/marks_file.h"

namespace slipstream::node {
namespace {

void Check(absl::string_view bytes) {
  for (const auto& token : {gossip::ParseToken(bytes), gossip::UnpackToken(bytes)}) {
    if (token.ok()) SLIP_CHECK(gossip::ParseToken(ToString(*token)) == token);
  }
  std::string head = "SLIPMARK";
  gossip::AppendLittle(base::Crc32c(bytes), head);
  const auto file = DecodeMarksFile(head + std::string(bytes));
  if (!file.ok()) return;
  const std::string encoded = EncodeMarksFile(*file);
  SLIP_CHECK(EncodeMarksFile(DecodeMarksFile(encoded).value()) == encoded);
  SLIP_CHECK(file->marks.Covers(file->marks.Expand(file->marks.heads())));
}

}  // namespace
}  // namespace slipstream::node

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  slipstream::node::Check({reinterpret_cast<const char*>(data), size});
  return 0;
}
