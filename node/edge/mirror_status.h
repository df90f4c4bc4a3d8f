// What an edge tells of its mirrors: to an operator, and to its hub.
#ifndef SLIPSTREAM_NODE_EDGE_MIRROR_STATUS_H_
#define SLIPSTREAM_NODE_EDGE_MIRROR_STATUS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/span.h"
#include "node/mirror/mirror_state.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Of a check-in without its report, and of that.
inline constexpr size_t kCheckInBytesMax = 1024;
inline constexpr size_t kEdgeReportBytesMax = 8 << 10;

struct Serving;

// Empty unless the node runs mirrors.
std::vector<MirrorReport> MirrorsOf(const Serving& serving);

// Returns "held_up" and the like, for metrics and the status page.
std::string EdgeStateName(v1::EdgeState state);

v1::MirrorStatus ToProto(const MirrorReport& report);
v1::CheckInRequest CheckInOf(const std::string& name, absl::Span<const MirrorReport> reports,
                             absl::Time now);

// Returns `report` without what changes all the time.
v1::EdgeReport GistOf(v1::EdgeReport report);
// Whether a download follows but has no root, so that only its moment tells how far it is.
bool HasBusyDownload(const v1::EdgeReport& report);
// An edge with such a download, or with a stopped mirror, checks in so often.
absl::Duration HurriedInterval(absl::Duration interval);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_MIRROR_STATUS_H_
