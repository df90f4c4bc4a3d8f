#include "gossip/marks/disk_state.h"

#include "base/error_reason.h"

namespace slipstream::gossip {

absl::Status DiskHangsError() {
  return base::WithReason(absl::UnavailableError("the node's disk hangs"), kReasonDiskHangs);
}

}  // namespace slipstream::gossip
