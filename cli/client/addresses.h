// The addresses behind an endpoint, whose host may be one name for all nodes of a cluster.
#ifndef SLIPSTREAM_CLI_CLIENT_ADDRESSES_H_
#define SLIPSTREAM_CLI_CLIENT_ADDRESSES_H_

#include <string>
#include <vector>

namespace slipstream::cli {

// Returns each as a target of gRPC, "ipv4:10.0.0.1:7400", in an order that does not depend on the
// resolver. Returns none if the name cannot be looked up.
std::vector<std::string> AddressesOf(const std::string& endpoint);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_ADDRESSES_H_
