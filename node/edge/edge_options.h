// What makes a node an edge: docs/mirrors.md.
#ifndef SLIPSTREAM_NODE_EDGE_EDGE_OPTIONS_H_
#define SLIPSTREAM_NODE_EDGE_EDGE_OPTIONS_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/mirror/state/prefixes.h"

namespace slipstream::node {

class HubCertificate;

struct EdgeOptions {
  std::vector<MirroredPrefix> prefixes;  // Empty: the node is no edge.
  std::vector<std::string> hub;          // Empty: another member runs the mirrors.
  // It must outlive the edge; null: nothing is encrypted.
  HubCertificate* certificate = nullptr;
  // Between two signs of life of an idle edge and its hub. None: kCheckInInterval for the edge's,
  // and a few seconds for the hub's.
  absl::optional<absl::Duration> heartbeat = {};
  std::string proxy = {};  // The URL of an HTTP proxy; empty: none.
};

inline constexpr absl::Duration kCheckInInterval = absl::Seconds(30);
inline constexpr absl::Duration kHeartbeatMax = absl::Hours(1);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_EDGE_OPTIONS_H_
