// Trust: the authorities that a cluster believes, and the certificates that these have revoked.
#ifndef SLIPSTREAM_NODE_TLS_TRUST_H_
#define SLIPSTREAM_NODE_TLS_TRUST_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "node/tls/certificate.h"
#include "node/tls/openssl.h"
#include "node/tls/revocation_list.h"

namespace slipstream::node {

// The side of a connection that a certificate is shown by.
enum class Side { kClient, kServer };

// A certificate, the one that made it, and so on up to an authority that is believed.
using Chain = std::vector<Certificate>;

// Thread-safe.
class Trust {
 public:
  // A list need not be of one of `authorities`: it counts for every chain that its signer is in.
  Trust(std::vector<Certificate> authorities, std::vector<RevocationList> lists);

  absl::Span<const Certificate> authorities() const { return authorities_; }
  absl::Span<const RevocationList> lists() const { return lists_; }

  // Returns how one of the authorities made `certificate`, with the help of those `between`, if it
  // is for this side of a connection and every link counts at `now`. UNAUTHENTICATED that says why
  // not. Does not look at what is revoked.
  absl::StatusOr<Chain> FindChain(const Certificate& certificate,
                                  absl::Span<const Certificate> between, Side side,
                                  absl::Time now) const;
  // UNAUTHENTICATED if any link is revoked. Of a list that is too old nothing is said: what it
  // revokes stays revoked.
  absl::Status CheckRevoked(const Chain& chain) const;

 private:
  std::vector<Certificate> authorities_;
  std::vector<RevocationList> lists_;
  X509StorePointer store_;
};

// Returns the link of `chain` that ends first, and with it the chain; of several, the highest.
const Certificate& FirstToEnd(const Chain& chain);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_TRUST_H_
