#include "node/tls/certificate.h"

#include <arpa/inet.h>
#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "node/tls/host_name.h"
#include "node/tls/x509_fields.h"

namespace slipstream::node {
namespace {

std::string AddressOf(const ASN1_OCTET_STRING* bytes) {
  const int family = ASN1_STRING_length(bytes) == 4 ? AF_INET : AF_INET6;
  if (family == AF_INET6 && ASN1_STRING_length(bytes) != 16) return "";
  char text[INET6_ADDRSTRLEN] = {};
  inet_ntop(family, ASN1_STRING_get0_data(bytes), text, sizeof(text));
  return text;
}

// Returns what `read` makes of each alternative name of `x509`, where that is not empty.
template <typename Read>
std::vector<std::string> AlternativeNames(const X509* x509, Read read) {
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(x509, NID_subject_alt_name, nullptr, nullptr)),
      &GENERAL_NAMES_free);
  std::vector<std::string> texts;
  for (int i = 0; names != nullptr && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    std::string text = read(*sk_GENERAL_NAME_value(names.get(), i));
    if (!text.empty()) texts.push_back(std::move(text));
  }
  return texts;
}

}  // namespace

absl::StatusOr<std::vector<Certificate>> Certificate::ReadAll(absl::string_view pem) {
  const BioPointer source = ReadFrom(pem);
  std::vector<Certificate> certificates;
  ERR_clear_error();
  while (X509* const x509 = PEM_read_bio_X509(source.get(), nullptr, nullptr, nullptr)) {
    certificates.emplace_back(X509Pointer(x509));
    // OpenSSL reads them as any text.
    if (ASN1_TIME_check(X509_get0_notBefore(x509)) != 1 ||
        ASN1_TIME_check(X509_get0_notAfter(x509)) != 1) {
      return absl::InvalidArgumentError("its certificate has no valid dates");
    }
  }
  const bool is_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string error = TakeOpensslError();
  if (!is_end) {
    return absl::InvalidArgumentError(absl::StrCat("its certificate cannot be read: ", error));
  }
  if (certificates.empty()) return absl::InvalidArgumentError("it holds no certificate in PEM");
  return certificates;
}

absl::StatusOr<Identity> Certificate::identity() const {
  absl::optional<Identity> identity;
  const std::vector<std::string> uris = AlternativeNames(x509_.get(), [](const GENERAL_NAME& name) {
    return name.type == GEN_URI ? TextOf(name.d.uniformResourceIdentifier) : "";
  });
  for (const std::string& uri : uris) {
    absl::StatusOr<Identity> found = ParseIdentity(uri);
    // Else a plain identity beside it would give all keys.
    if (!found.ok() && NamesGrants(uri)) {
      return absl::InvalidArgumentError(
          absl::StrCat("its certificate has invalid grants: ", found.status().message()));
    }
    if (!found.ok()) continue;
    if (identity.has_value()) {
      return absl::InvalidArgumentError("its certificate names more than one identity");
    }
    identity = *std::move(found);
  }
  if (identity.has_value()) return *std::move(identity);
  return absl::InvalidArgumentError(absl::StrCat(
      "its certificate (", subject(), ") has no alternative name slipstream://CLUSTER/ROLE/NAME"));
}

std::string Certificate::key_id() const {
  constexpr size_t kKeyIdBytes = 8;
  unsigned char hash[EVP_MAX_MD_SIZE] = {};
  SLIP_CHECK(X509_pubkey_digest(x509_.get(), EVP_sha256(), hash, nullptr) == 1);
  return absl::BytesToHexString({reinterpret_cast<const char*>(hash), kKeyIdBytes});
}

std::vector<std::string> Certificate::hosts() const {
  return AlternativeNames(x509_.get(), [](const GENERAL_NAME& name) {
    if (name.type == GEN_DNS) return TextOf(name.d.dNSName);
    return name.type == GEN_IPADD ? AddressOf(name.d.iPAddress) : "";
  });
}

absl::Status Certificate::CheckHost(const std::string& host) const {
  const std::vector<std::string> certified = hosts();
  const auto stands_for_it = [&host](const std::string& one) { return StandsFor(one, host); };
  if (std::any_of(certified.begin(), certified.end(), stands_for_it)) return absl::OkStatus();
  return absl::NotFoundError(absl::StrCat(
      "its certificate is for ", certified.empty() ? "no host" : absl::StrJoin(certified, ", "),
      ", not for ", host));
}

absl::Status Certificate::CheckKey(const KeyPointer& key) const {
  const bool is_right = X509_check_private_key(x509_.get(), key.get()) == 1;
  ERR_clear_error();
  if (is_right) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the key is not that of the certificate (", subject(), ")"));
}

bool Certificate::IsMadeBy(const Certificate& authority) const {
  const bool is_signed = X509_verify(x509_.get(), X509_get0_pubkey(authority.get())) == 1;
  ERR_clear_error();
  return is_signed;
}

bool Certificate::is_authority() const { return X509_check_ca(x509_.get()) == 1; }

bool Certificate::HasKeyOf(const Certificate& other) const {
  const bool is_same = EVP_PKEY_eq(X509_get0_pubkey(get()), X509_get0_pubkey(other.get())) == 1;
  ERR_clear_error();
  return is_same;
}

absl::Time Certificate::begins_at() const { return TimeOf(X509_get0_notBefore(x509_.get())); }

absl::Time Certificate::expires_at() const { return TimeOf(X509_get0_notAfter(x509_.get())); }

std::string Certificate::LastDay() const {
  return absl::FormatTime("%Y-%m-%d", expires_at(), absl::UTCTimeZone());
}

std::string Certificate::serial() const {
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> number(
      ASN1_INTEGER_to_BN(X509_get0_serialNumber(x509_.get()), nullptr), &BN_free);
  SLIP_CHECK(number != nullptr);
  char* const text = BN_bn2hex(number.get());
  std::string serial = absl::AsciiStrToLower(text);
  OPENSSL_free(text);
  return serial;
}

std::string Certificate::subject() const { return TextOf(X509_get_subject_name(x509_.get())); }

std::string Certificate::issuer() const { return TextOf(X509_get_issuer_name(x509_.get())); }

std::string Certificate::SubjectInWords() const {
  return AuthorityInWords(X509_get_subject_name(get()), X509_get0_subject_key_id(get()));
}

std::string Certificate::IssuerInWords() const {
  // An authority that made itself need not say so twice.
  if (X509_self_signed(get(), /*verify_signature=*/0) == 1) return SubjectInWords();
  return AuthorityInWords(X509_get_issuer_name(get()), X509_get0_authority_key_id(get()));
}

bool Certificate::operator==(const Certificate& other) const {
  return X509_cmp(get(), other.get()) == 0;
}

std::string Certificate::ToPem() const {
  const BioPointer sink = WriteToMemory();
  SLIP_CHECK(PEM_write_bio_X509(sink.get(), x509_.get()) == 1);
  return BytesOf(sink);
}

}  // namespace slipstream::node
