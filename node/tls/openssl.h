// OpenSSL's objects with an owner, declared without its headers.
#ifndef SLIPSTREAM_NODE_TLS_OPENSSL_H_
#define SLIPSTREAM_NODE_TLS_OPENSSL_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

struct X509_crl_st;
struct bio_st;
struct evp_pkey_st;
struct ssl_ctx_st;
struct x509_st;
struct x509_store_st;

namespace slipstream::node {

struct OpensslDeleter {
  void operator()(X509_crl_st* crl) const;
  void operator()(bio_st* bio) const;
  void operator()(evp_pkey_st* key) const;
  void operator()(ssl_ctx_st* context) const;
  void operator()(x509_st* x509) const;
  void operator()(x509_store_st* store) const;
};

using BioPointer = std::unique_ptr<bio_st, OpensslDeleter>;
using CrlPointer = std::unique_ptr<X509_crl_st, OpensslDeleter>;
using KeyPointer = std::unique_ptr<evp_pkey_st, OpensslDeleter>;
using TlsContextPointer = std::unique_ptr<ssl_ctx_st, OpensslDeleter>;
using X509Pointer = std::unique_ptr<x509_st, OpensslDeleter>;
using X509StorePointer = std::unique_ptr<x509_store_st, OpensslDeleter>;

// Returns a source of `bytes`, which must outlive it.
BioPointer ReadFrom(absl::string_view bytes);
// Returns a sink, and what was written into one.
BioPointer WriteToMemory();
std::string BytesOf(const BioPointer& sink);

// Returns the private key in `pem`. INVALID_ARGUMENT if there is none that can be read without a
// password.
absl::StatusOr<KeyPointer> ReadKey(absl::string_view pem);
// Likewise all of them, in their order.
absl::StatusOr<std::vector<KeyPointer>> ReadKeys(absl::string_view pem);

// Returns what OpenSSL says of the first error of this thread since the last call, and forgets all
// of them.
std::string TakeOpensslError();

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_OPENSSL_H_
