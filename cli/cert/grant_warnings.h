// What an operator may have overlooked in a client's new certificate.
#ifndef SLIPSTREAM_CLI_CERT_GRANT_WARNINGS_H_
#define SLIPSTREAM_CLI_CERT_GRANT_WARNINGS_H_

#include <ostream>

#include "absl/time/time.h"
#include "cli/cert/authority_directory.h"
#include "node/tls/identity.h"

namespace slipstream::cli {

// Warns of each prefix that ends within a word, and so holds the keys of longer words too.
void WarnOfOpenPrefixes(const node::Identity& client, std::ostream& error);

// Warns of each certificate of the same name that still counts and may do more than `client`.
void WarnOfWiderCertificates(const node::Identity& client, const AuthorityDirectory& authority,
                             absl::Time now, std::ostream& error);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CERT_GRANT_WARNINGS_H_
