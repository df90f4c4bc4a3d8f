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

inline constexpr size_t kCheckInBytesMax = 1024;

struct Serving;

// Empty unless the node runs mirrors.
std::vector<MirrorReport> MirrorsOf(const Serving& serving);

v1::MirrorStatus ToProto(const MirrorReport& report);
v1::CheckInRequest CheckInOf(const std::string& name, absl::Span<const MirrorReport> reports,
                             absl::Time now);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_MIRROR_STATUS_H_
