#include "node/rpc/upload_room.h"

#include <algorithm>
#include <cstdint>

#include "base/error_reason.h"
#include "node/mirror/state/anchor.h"
#include "node/threads/disk_space.h"

namespace slipstream::node {
namespace {

// Edges of every version send each batch on the condition of their anchor.
bool UploadsValues(const v1::TransactRequest& request) {
  if (request.preconditions_size() != 1) return false;
  const v1::Precondition& condition = request.preconditions(0);
  const auto puts_value = [&condition](const v1::Operation& each) {
    return each.kind() == v1::OPERATION_KIND_PUT && each.key() != condition.key();
  };
  return IsAnchor(condition.key(), condition.value()) &&
         std::any_of(request.operations().begin(), request.operations().end(), puts_value);
}

}  // namespace

absl::Status CheckRoomForUpload(const Serving& serving, const v1::TransactRequest& request) {
  if (!UploadsValues(request)) return absl::OkStatus();
  const absl::optional<DiskSpace> space = FindDiskSpace(*serving.replica, serving.data_directory);
  if (!space.has_value() || !space->is_nearly_full()) return absl::OkStatus();
  return base::WithReason(
      absl::ResourceExhaustedError(
          "its disk is nearly full, and the rest is kept for its own clients; give it room"),
      base::kReasonDiskFull);
}

}  // namespace slipstream::node
