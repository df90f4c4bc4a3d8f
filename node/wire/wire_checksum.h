// The checksum that begins each message between members: docs/internals/replication.md#checksums.
#ifndef SLIPSTREAM_NODE_WIRE_WIRE_CHECKSUM_H_
#define SLIPSTREAM_NODE_WIRE_WIRE_CHECKSUM_H_

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::node {

inline constexpr size_t kChecksumFieldBytes = 6;

// Writes the field over the first kChecksumFieldBytes of `bytes`. The message follows them.
void FillInChecksum(std::string& bytes);

// Returns the message behind the field, or all `bytes` if their sender gives no checksum.
// INVALID_ARGUMENT (MESSAGE_INVALID) if they are damaged.
absl::StatusOr<absl::string_view> WithoutChecksum(absl::string_view bytes);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_WIRE_WIRE_CHECKSUM_H_
