// Which certificate and which authorities count for an edge: those of its directory, or what its
// hub has handed over since. The node and `slipctl cert show` both ask here.
//
//   hub.crt      a renewal of tls.crt, for the same key
//   hub-ca.crt   later authorities, each followed by its endorsement by an earlier one

#ifndef SLIPSTREAM_NODE_TLS_HANDED_OVER_H_
#define SLIPSTREAM_NODE_TLS_HANDED_OVER_H_

#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "node/tls/credentials.h"

namespace slipstream::node {

inline constexpr absl::string_view kRenewedCertificateFile = "hub.crt";
inline constexpr absl::string_view kLaterAuthoritiesFile = "hub-ca.crt";

// The bytes of those two files; empty for one that is missing.
struct HandedOver {
  std::string certificate_pem = {};
  std::string authorities_pem = {};

  friend bool operator==(const HandedOver&, const HandedOver&) = default;
};

// Both functions are thread-safe.

// A file that cannot be read counts as missing.
HandedOver ReadHandedOver(const std::string& directory);

// Adds to `files` each authority of `offers` that a trusted one has endorsed. Of the certificates
// for its key it takes that of the newest authority, and of those the one that ends last. Returns
// what it has taken. What is damaged or foreign it passes over, as that must not lock an edge out.
HandedOver ApplyHandedOver(absl::Span<const HandedOver> offers, CredentialFiles& files);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_HANDED_OVER_H_
