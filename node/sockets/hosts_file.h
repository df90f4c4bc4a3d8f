// Looks a name up in the text of /etc/hosts, as the C library does before it asks a name server.
#ifndef SLIPSTREAM_NODE_SOCKETS_HOSTS_FILE_H_
#define SLIPSTREAM_NODE_SOCKETS_HOSTS_FILE_H_

#include <istream>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace slipstream::node {

// Returns the addresses of `name`, each once and in the order of the file.
std::vector<std::string> FindInHostsFile(std::istream& file, absl::string_view name);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SOCKETS_HOSTS_FILE_H_
