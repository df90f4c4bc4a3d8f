// What makes a node an edge: docs/mirrors.md.
#ifndef SLIPSTREAM_NODE_EDGE_EDGE_OPTIONS_H_
#define SLIPSTREAM_NODE_EDGE_EDGE_OPTIONS_H_

#include <string>
#include <vector>

#include "node/mirror/prefixes.h"

namespace slipstream::node {

class TransportSecurity;

struct EdgeOptions {
  std::vector<MirroredPrefix> prefixes;  // Empty: the node is no edge.
  std::vector<std::string> hub;          // Empty: another member runs the mirrors.
  // The certificate for the hub, which must outlive the edge; null: nothing is encrypted.
  TransportSecurity* security = nullptr;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_EDGE_OPTIONS_H_
