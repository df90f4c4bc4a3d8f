#include "node/tls/revocation_list.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "node/tls/x509_fields.h"

namespace slipstream::node {

absl::StatusOr<std::vector<RevocationList>> RevocationList::ReadAll(absl::string_view pem) {
  std::vector<RevocationList> lists;
  if (pem.empty()) return lists;
  const BioPointer source = ReadFrom(pem);
  ERR_clear_error();
  while (CrlPointer crl{PEM_read_bio_X509_CRL(source.get(), nullptr, nullptr, nullptr)}) {
    // OpenSSL reads it as any text.
    if (ASN1_TIME_check(X509_CRL_get0_lastUpdate(crl.get())) != 1) {
      return absl::InvalidArgumentError("its revocation list has no valid date");
    }
    lists.push_back(RevocationList(std::move(crl)));
  }
  const bool is_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string error = TakeOpensslError();
  if (is_end && !lists.empty()) return lists;
  return absl::InvalidArgumentError(absl::StrCat("its revocation list cannot be read: ",
                                                 is_end ? "there is none in PEM" : error));
}

bool RevocationList::IsOf(const Certificate& authority) const {
  const bool is_of =
      X509_NAME_cmp(X509_CRL_get_issuer(crl_.get()), X509_get_subject_name(authority.get())) == 0 &&
      X509_CRL_verify(crl_.get(), X509_get0_pubkey(authority.get())) == 1;
  ERR_clear_error();
  return is_of;
}

bool RevocationList::Has(const Certificate& certificate) const {
  X509_REVOKED* entry = nullptr;
  return X509_CRL_get0_by_cert(crl_.get(), &entry, certificate.get()) == 1;
}

bool RevocationList::Follows(const RevocationList& earlier) const {
  if (made_at() != earlier.made_at()) return made_at() > earlier.made_at();
  return sk_X509_REVOKED_num(X509_CRL_get_REVOKED(crl_.get())) >=
         sk_X509_REVOKED_num(X509_CRL_get_REVOKED(earlier.crl_.get()));
}

absl::Time RevocationList::made_at() const { return TimeOf(X509_CRL_get0_lastUpdate(crl_.get())); }

std::string RevocationList::IssuerInWords() const {
  const std::unique_ptr<AUTHORITY_KEYID, decltype(&AUTHORITY_KEYID_free)> key(
      static_cast<AUTHORITY_KEYID*>(
          X509_CRL_get_ext_d2i(crl_.get(), NID_authority_key_identifier, nullptr, nullptr)),
      &AUTHORITY_KEYID_free);
  return AuthorityInWords(X509_CRL_get_issuer(crl_.get()), key == nullptr ? nullptr : key->keyid);
}

std::string RevocationList::ToPem() const {
  const BioPointer sink = WriteToMemory();
  SLIP_CHECK(PEM_write_bio_X509_CRL(sink.get(), crl_.get()) == 1);
  return BytesOf(sink);
}

}  // namespace slipstream::node
