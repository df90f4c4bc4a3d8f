#include "node/wire/wire_checksum.h"

#include "base/check.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "node/service/field_error.h"

namespace slipstream::node {
namespace {

// How Protobuf begins the field 2047 of the type fixed32.
constexpr absl::string_view kChecksumTag = "\xfd\x7f";

}  // namespace

void FillInChecksum(std::string& bytes) {
  SLIP_CHECK(bytes.size() >= kChecksumFieldBytes);
  kChecksumTag.copy(bytes.data(), kChecksumTag.size());
  base::StoreLittle<uint32_t>(base::Crc32c(absl::string_view(bytes).substr(kChecksumFieldBytes)),
                              &bytes[kChecksumTag.size()]);
}

absl::StatusOr<absl::string_view> WithoutChecksum(absl::string_view bytes) {
  if (bytes.size() < kChecksumFieldBytes) return bytes;
  const int right_count = (bytes[0] == kChecksumTag[0]) + (bytes[1] == kChecksumTag[1]);
  if (right_count == 0) return bytes;
  const absl::string_view message = bytes.substr(kChecksumFieldBytes);
  const bool has_tag = right_count == 2;
  const bool is_whole =
      base::LoadLittle<uint32_t>(&bytes[kChecksumTag.size()]) == base::Crc32c(message);
  // Half a tag before a right checksum is a damaged tag, which Protobuf might read as anything.
  if (has_tag != is_whole) return InvalidField("message", "was damaged on its way");
  return has_tag ? message : bytes;
}

}  // namespace slipstream::node
