// Takes back what this process has sent into a link that is cut.
#ifndef SLIPSTREAM_NODE_SOCKETS_STUCK_CONNECTIONS_H_
#define SLIPSTREAM_NODE_SOCKETS_STUCK_CONNECTIONS_H_

#include <string>

namespace slipstream::node {

// Resets each TCP connection of this process to the port of `endpoint` whose data does not get
// through. Closing it would not do, as the kernel would still deliver that data when it can.
void ResetStuckConnections(const std::string& endpoint);

// Has each present TCP connection to that port end with a reset, which drops what has not got
// through. That holds however the process ends.
void ResetConnectionsAtClose(const std::string& endpoint);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SOCKETS_STUCK_CONNECTIONS_H_
