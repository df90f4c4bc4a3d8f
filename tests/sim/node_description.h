// What the report of a failure says of a node.
#ifndef SLIPSTREAM_TESTS_SIM_NODE_DESCRIPTION_H_
#define SLIPSTREAM_TESTS_SIM_NODE_DESCRIPTION_H_

#include <string>

#include "tests/sim/node_host.h"

namespace slipstream::sim {

// Returns lines on the place of `host` in its cluster; none if it is down.
std::string DescribeNode(NodeHost& host);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_NODE_DESCRIPTION_H_
