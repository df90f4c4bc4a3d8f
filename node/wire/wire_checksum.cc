#include "node/wire/wire_checksum.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "base/error_reason.h"
#include "base/old_programs.h"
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

std::string WithChecksum(absl::string_view message) {
  std::string bytes = absl::StrCat(std::string(kChecksumFieldBytes, '\0'), message);
  FillInChecksum(bytes);
  return bytes;
}

absl::StatusOr<absl::string_view> WithoutChecksum(absl::string_view bytes) {
  if (bytes.size() < kChecksumFieldBytes || !absl::StartsWith(bytes, kChecksumTag))
    return OldPeerError();
  const absl::string_view message = bytes.substr(kChecksumFieldBytes);
  if (base::LoadLittle<uint32_t>(&bytes[kChecksumTag.size()]) != base::Crc32c(message))
    return InvalidField("message", "was damaged on its way");
  return message;
}

// Both nodes show these words. They are one clause, as slipctl shows only the last of an error.
absl::Status OldPeerError() {
  return base::WithReason(
      absl::InvalidArgumentError(absl::StrCat(
          "unless a message was damaged, one of the two nodes runs a version before 0.6.0; ",
          base::kHowToUpgrade)),
      base::kReasonMessageInvalid);
}

}  // namespace slipstream::node
