#include "node/tls/openssl.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"

namespace slipstream::node {

void OpensslDeleter::operator()(X509_CRL* crl) const { X509_CRL_free(crl); }
void OpensslDeleter::operator()(BIO* bio) const { BIO_free(bio); }
void OpensslDeleter::operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
void OpensslDeleter::operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
void OpensslDeleter::operator()(X509* x509) const { X509_free(x509); }
void OpensslDeleter::operator()(X509_STORE* store) const { X509_STORE_free(store); }

BioPointer ReadFrom(absl::string_view bytes) {
  BioPointer source(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
  SLIP_CHECK(source != nullptr);
  return source;
}

BioPointer WriteToMemory() {
  BioPointer sink(BIO_new(BIO_s_mem()));
  SLIP_CHECK(sink != nullptr);
  return sink;
}

std::string BytesOf(const BioPointer& sink) {
  char* bytes = nullptr;
  const long count = BIO_get_mem_data(sink.get(), &bytes);
  return std::string(bytes, static_cast<size_t>(count));
}

absl::StatusOr<KeyPointer> ReadKey(absl::string_view pem) {
  SLIP_ASSIGN_OR_RETURN(std::vector<KeyPointer> keys, ReadKeys(pem));
  return std::move(keys.front());
}

absl::StatusOr<std::vector<KeyPointer>> ReadKeys(absl::string_view pem) {
  const BioPointer source = ReadFrom(pem);
  // Otherwise OpenSSL asks at the terminal.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  ERR_clear_error();
  std::vector<KeyPointer> keys;
  while (KeyPointer key{PEM_read_bio_PrivateKey(source.get(), nullptr, no_password, nullptr)}) {
    keys.push_back(std::move(key));
  }
  const std::string error = TakeOpensslError();
  if (!keys.empty()) return keys;
  return absl::InvalidArgumentError(
      absl::StrCat("it holds no private key in PEM without a password: ", error));
}

std::string TakeOpensslError() {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason == nullptr ? "unknown error" : reason;
}

}  // namespace slipstream::node
