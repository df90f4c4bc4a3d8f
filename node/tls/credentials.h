// Credentials: what the directory of --tls-dir holds, read and checked as one:
//
//   ca.crt        the authorities of the cluster
//   tls.crt       the own certificate, with those between it and an authority, if there are any
//   tls.key       its key
//   revoked.crl   what the authorities have revoked; may be missing
//
// The first three names are those of a Secret of Kubernetes.
#ifndef SLIPSTREAM_NODE_TLS_CREDENTIALS_H_
#define SLIPSTREAM_NODE_TLS_CREDENTIALS_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "node/tls/certificate.h"
#include "node/tls/identity.h"
#include "node/tls/openssl.h"
#include "node/tls/trust.h"

namespace slipstream::node {

inline constexpr absl::string_view kAuthorityFile = "ca.crt";
inline constexpr absl::string_view kCertificateFile = "tls.crt";
inline constexpr absl::string_view kKeyFile = "tls.key";
inline constexpr absl::string_view kRevokedFile = "revoked.crl";

// Returns a file of a certificate's size. NOT_FOUND, or UNKNOWN with the system's reason; both name
// the path.
absl::StatusOr<std::string> ReadPemFile(const std::string& path);

// The bytes of the files.
struct CredentialFiles {
  std::string authorities_pem;
  std::string certificate_pem;
  std::string key_pem;
  std::string revoked_pem;
  friend bool operator==(const CredentialFiles&, const CredentialFiles&) = default;
};

absl::StatusOr<CredentialFiles> ReadCredentialFiles(const std::string& directory);

// The other side of a connection, whose certificate counts.
struct Verified {
  Identity identity;
  absl::Time ends_at;  // Of the link of its chain that ends first.
};

// Never changes. Thread-safe.
class Credentials {
 public:
  // Checks that all of `files` can be read, fits together and counts at `now`. Errors name the file
  // in `directory` and say what is wrong with it.
  static absl::StatusOr<std::shared_ptr<const Credentials>> Check(const std::string& directory,
                                                                  CredentialFiles files,
                                                                  absl::Time now);
  // ReadCredentialFiles and Check.
  static absl::StatusOr<std::shared_ptr<const Credentials>> Load(const std::string& directory,
                                                                 absl::Time now);
  // Check, for files that are to take the place of these in a running process. They must not undo
  // a revocation. The own certificate may have ended or be revoked if it stays the same: what else
  // is new must count all the same.
  absl::StatusOr<std::shared_ptr<const Credentials>> CheckNext(const std::string& directory,
                                                               CredentialFiles files,
                                                               absl::Time now) const;

  const CredentialFiles& files() const { return files_; }
  const Identity& identity() const { return identity_; }
  const Certificate& certificate() const { return shown_.front(); }
  const Trust& trust() const { return trust_; }
  // The own certificate, or an authority's above it if that ends no later.
  const Certificate& first_to_end() const { return FirstToEnd(chain_); }

  // UNAUTHENTICATED if the own certificate does not count at `now`, with the reason.
  absl::Status CheckOwn(absl::Time now) const;
  // Says which revocation list is of no authority in ca.crt or tls.crt; "" if there is none. Such a
  // list is no reason to refuse the files: it may be left over, or of an authority that only the
  // certificates of others bring along.
  const std::string& stray_list() const { return stray_list_; }

  // Returns a context whose sessions show the own certificate. INVALID_ARGUMENT if that is of no
  // use for TLS, as with too short a key.
  absl::StatusOr<TlsContextPointer> NewContext() const;

  // Returns who the other side of a connection is, by the certificate in `pem` and those `between`
  // that it sent along. UNAUTHENTICATED that says what is wrong with it.
  absl::StatusOr<Verified> CheckClient(absl::string_view pem, absl::string_view between_pem,
                                       absl::Time now) const;
  // Likewise, of a node that was reached as `host`.
  absl::StatusOr<Verified> CheckNode(absl::string_view pem, absl::string_view between_pem,
                                     const std::string& host, absl::Time now) const;

 private:
  Credentials(CredentialFiles files, Identity identity, std::vector<Certificate> shown, Chain chain,
              Trust trust);

  // Check, but for whether the own certificate is revoked.
  static absl::StatusOr<std::shared_ptr<const Credentials>> Assemble(const std::string& directory,
                                                                     CredentialFiles files,
                                                                     absl::Time now);
  // Returns the authority in ca.crt or tls.crt that signed `list`; null if there is none.
  const Certificate* FindSigner(const RevocationList& list) const;
  // FAILED_PRECONDITION if an authority's list in `earlier` is newer than any of it here.
  absl::Status CheckListsAgainst(const Credentials& earlier) const;
  absl::StatusOr<Verified> CheckOther(const Certificate& certificate, absl::string_view between_pem,
                                      Side side, absl::Time now) const;

  const CredentialFiles files_;
  const Identity identity_;
  const std::vector<Certificate> shown_;  // What tls.crt has: the own one first.
  const Chain chain_;                     // Of the own one.
  const Trust trust_;
  std::string stray_list_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_CREDENTIALS_H_
