// RevocationList: the certificates that one authority has revoked. OpenSSL stays behind this
// header.
#ifndef SLIPSTREAM_NODE_TLS_REVOCATION_LIST_H_
#define SLIPSTREAM_NODE_TLS_REVOCATION_LIST_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "node/tls/certificate.h"
#include "node/tls/openssl.h"

namespace slipstream::node {

// Thread-safe.
class RevocationList {
 public:
  // Returns the lists in `pem`, which may be empty. INVALID_ARGUMENT if it has text but no list, or
  // a list that cannot be read.
  static absl::StatusOr<std::vector<RevocationList>> ReadAll(absl::string_view pem);

  // Whether `authority` has signed it. Its name alone proves nothing: two may have the same.
  bool IsOf(const Certificate& authority) const;
  // Whether it names `certificate`. That counts only if it IsOf the certificate's authority.
  bool Has(const Certificate& certificate) const;

  // Whether it is `earlier` or has come after it. Dates have whole seconds, so the length settles a
  // tie.
  bool Follows(const RevocationList& earlier) const;

  absl::Time made_at() const;
  // Who it says that it is of, as Certificate::IssuerInWords.
  std::string IssuerInWords() const;
  std::string ToPem() const;

 private:
  explicit RevocationList(CrlPointer crl) : crl_(std::move(crl)) {}

  CrlPointer crl_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_REVOCATION_LIST_H_
