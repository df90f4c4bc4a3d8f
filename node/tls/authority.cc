#include "node/tls/authority.h"

#include <openssl/asn1.h>
#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "node/tls/host_name.h"

namespace slipstream::node {
namespace {

constexpr int kSerialBits = 127;   // A positive number of 16 bytes.
constexpr long kVersion3 = 2;      // As X.509 counts.
constexpr long kListVersion2 = 1;  // Likewise.
constexpr char kOrganization[] = "Slipstream";

KeyPointer MakeKey() {
  KeyPointer key(EVP_EC_gen("P-256"));
  SLIP_CHECK(key != nullptr);
  return key;
}

std::string ToPem(const KeyPointer& key) {
  const BioPointer sink = WriteToMemory();
  SLIP_CHECK(PEM_write_bio_PKCS8PrivateKey(sink.get(), key.get(), nullptr, nullptr, 0, nullptr,
                                           nullptr) == 1);
  return BytesOf(sink);
}

void SetTime(ASN1_TIME* field, absl::Time time) {
  SLIP_CHECK(ASN1_TIME_set(field, absl::ToTimeT(time)) != nullptr);
}

void SetName(X509_NAME* name, const std::string& common_name) {
  const auto add = [name](const char* field, const std::string& text) {
    SLIP_CHECK(X509_NAME_add_entry_by_txt(name, field, MBSTRING_UTF8,
                                          reinterpret_cast<const unsigned char*>(text.data()),
                                          static_cast<int>(text.size()), -1, 0) == 1);
  };
  add("O", kOrganization);
  add("CN", common_name);
}

// Returns a certificate for `key` that lacks its issuer, extensions and signature.
Certificate MakeCertificate(const KeyPointer& key, const std::string& common_name, absl::Time begin,
                            absl::Time end) {
  X509Pointer x509(X509_new());
  SLIP_CHECK(x509 != nullptr);
  SLIP_CHECK(X509_set_version(x509.get(), kVersion3) == 1);
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> serial(BN_new(), &BN_free);
  SLIP_CHECK(BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1);
  SLIP_CHECK(BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(x509.get())) != nullptr);
  SetTime(X509_getm_notBefore(x509.get()), begin);
  SetTime(X509_getm_notAfter(x509.get()), end);
  SetName(X509_get_subject_name(x509.get()), common_name);
  SLIP_CHECK(X509_set_pubkey(x509.get(), key.get()) == 1);
  return Certificate(std::move(x509));
}

// Adds an extension in the notation of OpenSSL's configuration, so that no text of a user may be in
// `value`.
void AddExtension(const Certificate& certificate, const Certificate& issuer, int nid,
                  const char* value) {
  X509V3_CTX context = {};
  X509V3_set_ctx(&context, issuer.get(), certificate.get(), nullptr, nullptr, 0);
  const std::unique_ptr<X509_EXTENSION, decltype(&X509_EXTENSION_free)> extension(
      X509V3_EXT_conf_nid(nullptr, &context, nid, value), &X509_EXTENSION_free);
  SLIP_CHECK(extension != nullptr);
  SLIP_CHECK(X509_add_ext(certificate.get(), extension.get(), -1) == 1);
}

using NamesPointer = std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)>;

void AddName(const NamesPointer& names, int type, absl::string_view bytes) {
  GENERAL_NAME* const name = GENERAL_NAME_new();
  ASN1_STRING* const string =
      ASN1_STRING_type_new(type == GEN_IPADD ? V_ASN1_OCTET_STRING : V_ASN1_IA5STRING);
  SLIP_CHECK(name != nullptr && string != nullptr);
  SLIP_CHECK(ASN1_STRING_set(string, bytes.data(), static_cast<int>(bytes.size())) == 1);
  GENERAL_NAME_set0_value(name, type, string);
  SLIP_CHECK(sk_GENERAL_NAME_push(names.get(), name) > 0);
}

absl::Status AddHost(const NamesPointer& names, const std::string& host) {
  const std::string plain = PlainHost(host);
  if (const std::string address = AddressBytesOf(plain); !address.empty()) {
    AddName(names, GEN_IPADD, address);
  } else if (IsHostName(plain)) {
    AddName(names, GEN_DNS, plain);
  } else {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", host, "\" is neither the name nor the address of a host"));
  }
  return absl::OkStatus();
}

// Returns a list that revokes nothing yet, and lacks its dates and signature.
CrlPointer MakeList(const Certificate& issuer) {
  CrlPointer crl(X509_CRL_new());
  SLIP_CHECK(crl != nullptr);
  SLIP_CHECK(X509_CRL_set_version(crl.get(), kListVersion2) == 1);
  SLIP_CHECK(X509_CRL_set_issuer_name(crl.get(), X509_get_subject_name(issuer.get())) == 1);
  // It tells the lists of two authorities with one name apart.
  if (const ASN1_OCTET_STRING* const key_id = X509_get0_subject_key_id(issuer.get())) {
    const std::unique_ptr<AUTHORITY_KEYID, decltype(&AUTHORITY_KEYID_free)> key(
        AUTHORITY_KEYID_new(), &AUTHORITY_KEYID_free);
    SLIP_CHECK(key != nullptr);
    key->keyid = ASN1_OCTET_STRING_dup(key_id);
    SLIP_CHECK(X509_CRL_add1_ext_i2d(crl.get(), NID_authority_key_identifier, key.get(), 0, 0) ==
               1);
  }
  return crl;
}

void Sign(const Certificate& certificate, const KeyPointer& key) {
  SLIP_CHECK(X509_sign(certificate.get(), key.get(), EVP_sha256()) > 0);
}

}  // namespace

CertifiedKey Authority::Create(absl::string_view cluster, absl::Time now,
                               absl::Duration valid_for) {
  SLIP_CHECK(IsIdentityPart(cluster));
  const KeyPointer key = MakeKey();
  const Certificate certificate =
      MakeCertificate(key, std::string(cluster), now - kCertificateBackdating, now + valid_for);
  SLIP_CHECK(X509_set_issuer_name(certificate.get(), X509_get_subject_name(certificate.get())) ==
             1);
  AddExtension(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
  AddExtension(certificate, certificate, NID_key_usage, "critical,keyCertSign,cRLSign");
  AddExtension(certificate, certificate, NID_subject_key_identifier, "hash");
  Sign(certificate, key);
  return {.certificate_pem = certificate.ToPem(), .key_pem = ToPem(key)};
}

absl::StatusOr<std::vector<Authority>> Authority::ReadAll(const CertifiedKey& own) {
  SLIP_ASSIGN_OR_RETURN(std::vector<Certificate> certificates,
                        Certificate::ReadAll(own.certificate_pem));
  SLIP_ASSIGN_OR_RETURN(std::vector<KeyPointer> keys, ReadKeys(own.key_pem));
  std::vector<Authority> authorities;
  for (KeyPointer& key : keys) {
    const auto found =
        std::find_if(certificates.begin(), certificates.end(),
                     [&key](const Certificate& one) { return one.CheckKey(key).ok(); });
    if (found == certificates.end()) {
      if (authorities.empty()) return certificates.front().CheckKey(key);
      continue;
    }
    authorities.push_back(Authority(std::move(*found), std::move(key)));
    certificates.erase(found);
  }
  return authorities;
}

std::string Authority::KeyPem() const { return ToPem(key_); }

std::string Authority::cluster() const {
  char name[kIdentityPartBytesMax + 1] = {};
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate_.get()), NID_commonName, name,
                            sizeof(name));
  return name;
}

absl::StatusOr<CertifiedKey> Authority::Issue(const CertificateRequest& request,
                                              absl::Time now) const {
  const KeyPointer key = MakeKey();
  SLIP_ASSIGN_OR_RETURN(std::string certificate_pem, Certify(request, key, now));
  return CertifiedKey{.certificate_pem = std::move(certificate_pem), .key_pem = ToPem(key)};
}

absl::StatusOr<std::string> Authority::Renew(const Certificate& earlier, absl::Duration valid_for,
                                             absl::Time now) const {
  SLIP_ASSIGN_OR_RETURN(const Identity identity, earlier.identity());
  const KeyPointer key(X509_get_pubkey(earlier.get()));
  if (key == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat("its key cannot be read: ", TakeOpensslError()));
  }
  return Certify({identity, earlier.hosts(), valid_for}, key, now);
}

std::string Authority::Endorse(const Certificate& next) const {
  const KeyPointer key(X509_get_pubkey(next.get()));
  SLIP_CHECK(key != nullptr);
  const Certificate endorsement = MakeCertificate(key, "next", next.begins_at(), next.expires_at());
  SLIP_CHECK(X509_set_issuer_name(endorsement.get(), X509_get_subject_name(certificate_.get())) ==
             1);
  AddExtension(endorsement, certificate_, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
  AddExtension(endorsement, certificate_, NID_key_usage, "critical,keyCertSign,cRLSign");
  Sign(endorsement, key_);
  return endorsement.ToPem();
}

absl::StatusOr<std::string> Authority::Certify(const CertificateRequest& request,
                                               const KeyPointer& key, absl::Time now) const {
  if (now >= certificate_.expires_at()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the authority ", certificate_.SubjectInWords(), " expired on ", certificate_.LastDay()));
  }
  const NamesPointer names(GENERAL_NAMES_new(), &GENERAL_NAMES_free);
  SLIP_CHECK(names != nullptr);
  AddName(names, GEN_URI, ToUri(request.identity));
  for (const std::string& host : request.hosts) SLIP_RETURN_IF_ERROR(AddHost(names, host));

  const Certificate certificate =
      MakeCertificate(key, request.identity.name, now - kCertificateBackdating,
                      std::min(now + request.valid_for, certificate_.expires_at()));
  SLIP_CHECK(X509_set_issuer_name(certificate.get(), X509_get_subject_name(certificate_.get())) ==
             1);
  AddExtension(certificate, certificate_, NID_basic_constraints, "critical,CA:FALSE");
  AddExtension(certificate, certificate_, NID_key_usage, "critical,digitalSignature");
  AddExtension(certificate, certificate_, NID_ext_key_usage,
               request.identity.role == Role::kPeer ? "serverAuth,clientAuth" : "clientAuth");
  AddExtension(certificate, certificate_, NID_subject_key_identifier, "hash");
  AddExtension(certificate, certificate_, NID_authority_key_identifier, "keyid");
  SLIP_CHECK(X509_add1_ext_i2d(certificate.get(), NID_subject_alt_name, names.get(), 0, 0) == 1);
  Sign(certificate, key_);
  return certificate.ToPem();
}

absl::StatusOr<std::string> Authority::Revoke(absl::string_view revoked_pem,
                                              absl::Span<const Certificate> certificates,
                                              absl::Time now) const {
  CrlPointer crl;
  if (revoked_pem.empty()) {
    crl = MakeList(certificate_);
  } else {
    const BioPointer source = ReadFrom(revoked_pem);
    crl.reset(PEM_read_bio_X509_CRL(source.get(), nullptr, nullptr, nullptr));
    if (crl == nullptr) {
      return absl::InvalidArgumentError(
          absl::StrCat("the revocation list cannot be read: ", TakeOpensslError()));
    }
  }
  const std::unique_ptr<ASN1_TIME, decltype(&ASN1_TIME_free)> time(ASN1_TIME_new(),
                                                                   &ASN1_TIME_free);
  SetTime(time.get(), now);
  for (const Certificate& certificate : certificates) {
    X509_REVOKED* entry = nullptr;
    if (X509_CRL_get0_by_cert(crl.get(), &entry, certificate.get()) == 1) continue;
    entry = X509_REVOKED_new();
    SLIP_CHECK(entry != nullptr);
    SLIP_CHECK(X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(certificate.get())) == 1);
    SLIP_CHECK(X509_REVOKED_set_revocationDate(entry, time.get()) == 1);
    SLIP_CHECK(X509_CRL_add0_revoked(crl.get(), entry) == 1);
  }
  SLIP_CHECK(X509_CRL_set1_lastUpdate(crl.get(), time.get()) == 1);
  // Others that read the list want to know when it is too old: when there is no authority any more.
  SLIP_CHECK(X509_CRL_set1_nextUpdate(crl.get(), X509_get0_notAfter(certificate_.get())) == 1);
  SLIP_CHECK(X509_CRL_sort(crl.get()) == 1);
  SLIP_CHECK(X509_CRL_sign(crl.get(), key_.get(), EVP_sha256()) > 0);
  const BioPointer sink = WriteToMemory();
  SLIP_CHECK(PEM_write_bio_X509_CRL(sink.get(), crl.get()) == 1);
  return BytesOf(sink);
}

}  // namespace slipstream::node
