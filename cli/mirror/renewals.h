// `cert renew --publish`: new certificates for edges, which fetch them from their hub.
#ifndef SLIPSTREAM_CLI_MIRROR_RENEWALS_H_
#define SLIPSTREAM_CLI_MIRROR_RENEWALS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/cert/authority_directory.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"
#include "node/tls/identity.h"

namespace slipstream::cli {

// Renews those of the edges `names`; of all edges if that is empty. Keys and grants are taken only
// from the certificates that `authority` has made, and that are in force. While the authority is
// being replaced, it publishes the new one too. FAILED_PRECONDITION, after all else is published,
// if an edge uses a key that cannot be renewed.
absl::StatusOr<ExitCode> PublishRenewals(const AuthorityDirectory& authority,
                                         const std::vector<std::string>& names,
                                         absl::Duration valid_for, Session& session);

// Whether the holder can mirror a prefix.
bool IsOfEdge(const node::Identity& identity);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_RENEWALS_H_
