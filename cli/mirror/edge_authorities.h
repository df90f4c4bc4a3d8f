// Whether the edges of a hub are ready for the next step in the replacement of its authority.

#ifndef SLIPSTREAM_CLI_MIRROR_EDGE_AUTHORITIES_H_
#define SLIPSTREAM_CLI_MIRROR_EDGE_AUTHORITIES_H_

#include <ostream>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "cli/terminal/session.h"
#include "node/tls/certificate.h"

namespace slipstream::cli {

// What an edge must do with the new authority.
enum class EdgeNeed { kTrust, kShowCertificate };

// `edges` has the name of each edge with a certificate in force. FAILED_PRECONDITION if a connected
// one is not ready. `notes` is told of those that are away.
absl::Status CheckEdges(const std::set<std::string>& edges, const node::Certificate& authority,
                        EdgeNeed need, const Session& session, std::ostream& notes);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_EDGE_AUTHORITIES_H_
