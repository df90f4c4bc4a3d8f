#include "gossip/marks/disk_state.h"

#include "base/error_reason.h"

namespace slipstream::gossip {

absl::string_view InWords(DiskState state) {
  switch (state) {
    case DiskState::kFull:
      return "is full";
    case DiskState::kSlow:
      return "is very slow";
    case DiskState::kHanging:
      return "hangs";
    case DiskState::kSound:
      break;
  }
  return "works";
}

absl::Status DiskHangsError() {
  return base::WithReason(absl::UnavailableError("the node's disk hangs"), kReasonDiskHangs);
}

}  // namespace slipstream::gossip
