// The ways to write a host, and which names of a certificate stand for it.
#ifndef SLIPSTREAM_NODE_TLS_HOST_NAME_H_
#define SLIPSTREAM_NODE_TLS_HOST_NAME_H_

#include <string>

#include "absl/strings/string_view.h"

namespace slipstream::node {

// Returns `host` as a certificate has it: in lower case, a name without a final dot, an IPv6
// address in its shortest form, without brackets and zone. What is no host stays none.
std::string PlainHost(absl::string_view host);

// Returns the 4 or 16 bytes of the address `plain_host`; "" if it is no address.
std::string AddressBytesOf(const std::string& plain_host);

// Returns whether `plain_host` is a name, or "*." and a name.
bool IsHostName(absl::string_view plain_host);

// Returns whether `certified`, a name or an address in a certificate, stands for `host`. A leading
// "*." stands for exactly one label of a name.
bool StandsFor(absl::string_view certified, absl::string_view host);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_HOST_NAME_H_
