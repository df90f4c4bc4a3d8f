// DiskState: whether a node that lives can also work. Who finds out: node/store/disk_watch.h.
#ifndef SLIPSTREAM_GOSSIP_MARKS_DISK_STATE_H_
#define SLIPSTREAM_GOSSIP_MARKS_DISK_STATE_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace slipstream::gossip {

// The numbers travel between peers.
enum class DiskState : uint8_t { kSound = 0, kFull = 1, kSlow = 2, kHanging = 3 };

inline bool IsStalled(DiskState state) { return state >= DiskState::kSlow; }

inline constexpr absl::string_view kReasonDiskHangs = "DISK_HANGS";

// UNAVAILABLE (DISK_HANGS). A call of an operator or a forwarded one has done nothing. Another call
// of a peer may have taken effect, as if its answer were lost.
absl::Status DiskHangsError();

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_DISK_STATE_H_
