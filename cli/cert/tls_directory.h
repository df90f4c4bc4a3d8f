// Writes what --tls-dir names, the directory of one node or client: node/tls/credentials.h.
#ifndef SLIPSTREAM_CLI_CERT_TLS_DIRECTORY_H_
#define SLIPSTREAM_CLI_CERT_TLS_DIRECTORY_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/cert/authority_directory.h"
#include "node/tls/authority.h"
#include "node/tls/certificate.h"
#include "node/tls/identity.h"

namespace slipstream::cli {

// A directory, and whose certificate it has.
struct Holder {
  std::string path;
  node::Identity identity;
  node::Certificate certificate;
};

// Reads all of `paths`. FAILED_PRECONDITION if the certificate of one is not in force at
// `authority`: a new one would let its holder in again. It may have ended.
absl::StatusOr<std::vector<Holder>> ReadHolders(const AuthorityDirectory& authority,
                                                const std::vector<std::string>& paths);

// Returns the authorities that the directory `path` believes beside those of `authority`. None if
// it has nothing to do with `authority` yet, or its file is damaged: then it starts afresh.
std::vector<node::Certificate> OthersBelievedBy(const std::string& path,
                                                const AuthorityDirectory& authority);

// Gives the directory `path` what `authority` believes and has revoked. Where it already believes
// `authority`, any that somebody has put beside that stay, with their lists.
absl::Status WriteTrust(const AuthorityDirectory& authority, const std::string& path);

// Makes a key and a certificate, and writes them into `path` as WriteTrust does the rest. Errors of
// node::Authority::Issue leave `path` as it was.
absl::StatusOr<Holder> WriteCertificate(const AuthorityDirectory& authority,
                                        const node::CertificateRequest& request,
                                        const std::string& path, absl::Time now);

// Gives each of `holders` a new key and a certificate for the same name, role and hosts.
absl::Status Renew(const AuthorityDirectory& authority, absl::Duration valid_for, absl::Time now,
                   std::vector<Holder>& holders);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CERT_TLS_DIRECTORY_H_
