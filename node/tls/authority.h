// Authority: makes and revokes the certificates of a cluster. Whoever has its key can let anybody
// in, so no node ever needs it.
#ifndef SLIPSTREAM_NODE_TLS_AUTHORITY_H_
#define SLIPSTREAM_NODE_TLS_AUTHORITY_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "node/tls/certificate.h"
#include "node/tls/identity.h"
#include "node/tls/openssl.h"

namespace slipstream::node {

// A certificate and the key that belongs to it, in PEM.
struct CertifiedKey {
  std::string certificate_pem;
  std::string key_pem;
};

struct CertificateRequest {
  Identity identity;
  std::vector<std::string> hosts;  // Names and addresses, of a node alone.
  absl::Duration valid_for;
};

// Certificates count from a while before they are made, since clocks differ.
inline constexpr absl::Duration kCertificateBackdating = absl::Hours(1);

// Thread-compatible.
class Authority {
 public:
  // Makes a new one, for the cluster of this name, which must be an IsIdentityPart.
  static CertifiedKey Create(absl::string_view cluster, absl::Time now, absl::Duration valid_for);

  // Returns one for each key of `own` that has its certificate there, in the order of the keys.
  // INVALID_ARGUMENT if one of the two cannot be read, or the first key has none.
  static absl::StatusOr<std::vector<Authority>> ReadAll(const CertifiedKey& own);

  const Certificate& certificate() const { return certificate_; }
  std::string KeyPem() const;
  // The name of its cluster.
  std::string cluster() const;

  // Makes a key and its certificate, which ends no later than the authority's own.
  // INVALID_ARGUMENT if a host is neither a name nor an address; FAILED_PRECONDITION if the
  // authority has ended.
  absl::StatusOr<CertifiedKey> Issue(const CertificateRequest& request, absl::Time now) const;
  // Returns another certificate, in PEM, for the key, the identity and the hosts of `earlier`.
  // Errors as Issue and Certificate::identity.
  absl::StatusOr<std::string> Renew(const Certificate& earlier, absl::Duration valid_for,
                                    absl::Time now) const;

  // Returns the endorsement of the authority `next`, in PEM: a certificate of an authority for its
  // key. It is of no use in a chain, as this authority allows no other below it.
  std::string Endorse(const Certificate& next) const;

  // Returns the revocation list, in PEM, with all that `revoked_pem` (empty: none) revokes, and
  // `certificates` too. INVALID_ARGUMENT if that cannot be read.
  absl::StatusOr<std::string> Revoke(absl::string_view revoked_pem,
                                     absl::Span<const Certificate> certificates,
                                     absl::Time now) const;

 private:
  Authority(Certificate certificate, KeyPointer key)
      : certificate_(std::move(certificate)), key_(std::move(key)) {}

  absl::StatusOr<std::string> Certify(const CertificateRequest& request, const KeyPointer& key,
                                      absl::Time now) const;

  Certificate certificate_;
  KeyPointer key_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_AUTHORITY_H_
