// Certificate: what an X.509 certificate says. OpenSSL stays behind this header.
#ifndef SLIPSTREAM_NODE_TLS_CERTIFICATE_H_
#define SLIPSTREAM_NODE_TLS_CERTIFICATE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "node/tls/identity.h"
#include "node/tls/openssl.h"

namespace slipstream::node {

// Thread-safe.
class Certificate {
 public:
  // Takes over `x509`, which must not be null.
  explicit Certificate(X509Pointer x509) : x509_(std::move(x509)) {}

  // Returns the certificates in `pem`, in their order; blocks of other kinds are passed by.
  // INVALID_ARGUMENT if there is none, or one that cannot be read.
  static absl::StatusOr<std::vector<Certificate>> ReadAll(absl::string_view pem);

  // Who it is for. INVALID_ARGUMENT unless exactly one of its names is an identity.
  absl::StatusOr<Identity> identity() const;
  // The names and addresses of the hosts that it is for.
  std::vector<std::string> hosts() const;
  // OK if one of them StandsFor `host`; else NOT_FOUND that says whom it is for.
  absl::Status CheckHost(const std::string& host) const;

  // INVALID_ARGUMENT unless `key` is its private key.
  absl::Status CheckKey(const KeyPointer& key) const;
  // Whether `authority` has signed it.
  bool IsMadeBy(const Certificate& authority) const;
  // Whether it says that its holder may sign certificates.
  bool is_authority() const;
  bool HasKeyOf(const Certificate& other) const;

  absl::Time begins_at() const;
  absl::Time expires_at() const;
  // The day on which it expires, for people: 2027-01-31, in UTC.
  std::string LastDay() const;
  // In hexadecimal, as the authority that made it counts.
  std::string serial() const;
  // Names its key, in 16 hexadecimal digits.
  std::string key_id() const;
  std::string subject() const;
  std::string issuer() const;
  // The same two for people, where they are authorities: "CN=shop,O=Slipstream (key 4f2a9c01)".
  std::string SubjectInWords() const;
  std::string IssuerInWords() const;
  std::string ToPem() const;

  bool operator==(const Certificate& other) const;

  // For functions of OpenSSL, none of which changes it.
  x509_st* get() const { return x509_.get(); }

 private:
  X509Pointer x509_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_CERTIFICATE_H_
