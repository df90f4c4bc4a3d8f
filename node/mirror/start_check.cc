#include "node/mirror/start_check.h"

#include <string>

#include "absl/strings/str_cat.h"

namespace slipstream::node {
namespace {

absl::Status CheckUploadStart(const MirrorStart& start) {
  const Generation& at_hub = start.anchor.generation;
  if (IsPaired(start)) {
    const Generation& own = start.pairing->anchor.generation;
    if (own == at_hub || own.count > at_hub.count) return absl::OkStatus();
    return absl::FailedPreconditionError(
        "the hub has uploads that this disk does not know of, so the disk is an old copy or a "
        "clone");
  }
  // The tag is 0 until somebody uploads. A count without it says that the hub had keys.
  const bool is_unused = at_hub == Generation() && start.roots.hub.count == 0;
  const bool is_equal = at_hub.tag == 0 && start.roots.hub == start.roots.edge;
  if (is_unused || is_equal) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the prefix is in use at the hub, and this disk is new, has lost data, or knows another hub");
}

absl::Status CheckDownloadStart(const MirrorStart& start) {
  const MirrorRoots& roots = start.roots;
  if (roots.edge.count == 0 || roots.edge == roots.hub) return absl::OkStatus();
  const std::string counts =
      absl::StrCat(" (keys here: ", roots.edge.count, ", at the hub: ", roots.hub.count, ")");
  const bool is_same_cluster = start.pairing.has_value() &&
                               start.pairing->cluster_id == roots.cluster_id &&
                               start.pairing->anchor.direction == MirrorDirection::kDownload;
  if (IsPaired(start) && is_same_cluster) return absl::OkStatus();
  if (!IsPaired(start) && !is_same_cluster) {
    return absl::FailedPreconditionError(
        "this node's keys did not come from this hub, and would be replaced" + counts);
  }
  // A stop must not end halfway through the import that refills the hub.
  if (2 * roots.hub.count >= roots.edge.count && !start.was_stopped) return absl::OkStatus();
  return absl::FailedPreconditionError("the hub was restored or set up anew, and lacks many keys" +
                                       counts);
}

}  // namespace

bool IsPaired(const MirrorStart& start) {
  return start.pairing.has_value() && start.pairing->anchor.id == start.anchor.id &&
         start.pairing->anchor.direction == start.direction;
}

absl::Status CheckStart(const MirrorStart& start) {
  return start.direction == MirrorDirection::kUpload ? CheckUploadStart(start)
                                                     : CheckDownloadStart(start);
}

}  // namespace slipstream::node
