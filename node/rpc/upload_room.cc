#include "node/rpc/upload_room.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <system_error>

#include "base/error_reason.h"
#include "gossip/marks/troubles.h"
#include "node/mirror/anchor.h"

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
  std::error_code unknown;
  const std::filesystem::space_info space = std::filesystem::space(serving.data_directory, unknown);
  // The log takes its space a segment at a time, and ahead of its need.
  const uint64_t ahead_bytes = std::min<uint64_t>(
      {2 * serving.replica->options().storage.segment_bytes, space.capacity / 4, space.available});
  if (unknown || !gossip::IsNearlyFull(space.available - ahead_bytes, space.capacity))
    return absl::OkStatus();
  return base::WithReason(
      absl::ResourceExhaustedError(
          "its disk is nearly full, and the rest is kept for its own clients; give it room"),
      base::kReasonDiskFull);
}

}  // namespace slipstream::node
