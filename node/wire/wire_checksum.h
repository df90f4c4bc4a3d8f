// The checksum that begins each message between members: docs/internals/replication.md#checksums.
#ifndef SLIPSTREAM_NODE_WIRE_WIRE_CHECKSUM_H_
#define SLIPSTREAM_NODE_WIRE_WIRE_CHECKSUM_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::node {

inline constexpr size_t kChecksumFieldBytes = 6;

// Writes the field over the first kChecksumFieldBytes of `bytes`. The message follows them.
void FillInChecksum(std::string& bytes);
// Returns `message` behind its field.
std::string WithChecksum(absl::string_view message);

// Returns the message behind the field. Fails with OldPeerError if there is none, and otherwise
// with INVALID_ARGUMENT (MESSAGE_INVALID) if `bytes` are damaged.
absl::StatusOr<absl::string_view> WithoutChecksum(absl::string_view bytes);

// Returns the refusal of a peer before version 0.6.0, which says how to upgrade. Damage can make
// any message look like one of such a peer, so this is INVALID_ARGUMENT (MESSAGE_INVALID) too.
absl::Status OldPeerError();

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_WIRE_WIRE_CHECKSUM_H_
