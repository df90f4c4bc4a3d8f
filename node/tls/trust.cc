#include "node/tls/trust.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/status_macros.h"

namespace slipstream::node {
namespace {

std::string MinuteOf(absl::Time time) {
  return absl::FormatTime("%Y-%m-%d %H:%M UTC", time, absl::UTCTimeZone());
}

// `depth` is the place in a chain, which begins with the certificate of the other side.
absl::string_view WhoseAt(std::ptrdiff_t depth) {
  return depth == 0 ? "its certificate" : "the authority's certificate";
}

// Returns the chain by which a certificate was found right.
std::vector<Certificate> ChainOf(X509_STORE_CTX* context) {
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(context);
  std::vector<Certificate> certificates;
  for (int depth = 0; depth < sk_X509_num(chain); ++depth) {
    X509* const one = sk_X509_value(chain, depth);
    SLIP_CHECK(X509_up_ref(one) == 1);
    certificates.emplace_back(X509Pointer(one));
  }
  return certificates;
}

std::string SubjectsOf(absl::Span<const Certificate> certificates) {
  return absl::StrJoin(certificates, "; ", [](std::string* out, const Certificate& certificate) {
    absl::StrAppend(out, certificate.subject());
  });
}

}  // namespace

absl::StatusOr<Trust> Trust::Read(absl::string_view authorities_pem,
                                  absl::string_view revoked_pem) {
  Trust trust;
  SLIP_ASSIGN_OR_RETURN(trust.authorities_, Certificate::ReadAll(authorities_pem));
  trust.store_.reset(X509_STORE_new());
  SLIP_CHECK(trust.store_ != nullptr);
  for (const Certificate& authority : trust.authorities_) {
    SLIP_CHECK(X509_STORE_add_cert(trust.store_.get(), authority.get()) == 1);
  }
  // An authority that another one has made, as those of a company are, is believed by itself.
  X509_STORE_set_flags(trust.store_.get(), X509_V_FLAG_PARTIAL_CHAIN);
  if (!revoked_pem.empty()) SLIP_RETURN_IF_ERROR(trust.AddRevoked(revoked_pem));
  return trust;
}

absl::Status Trust::AddRevoked(absl::string_view pem) {
  const BioPointer source = ReadFrom(pem);
  ERR_clear_error();
  while (CrlPointer crl{PEM_read_bio_X509_CRL(source.get(), nullptr, nullptr, nullptr)}) {
    const bool is_signed =
        std::any_of(authorities_.begin(), authorities_.end(), [&](const Certificate& authority) {
          return X509_CRL_verify(crl.get(), X509_get0_pubkey(authority.get())) == 1;
        });
    if (!is_signed) {
      ERR_clear_error();
      return absl::InvalidArgumentError(
          absl::StrCat("its revocation list was not signed by ", SubjectsOf(authorities_)));
    }
    revoked_.push_back(std::move(crl));
    ERR_clear_error();
  }
  const bool is_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string error = TakeOpensslError();
  if (is_end && !revoked_.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("its revocation list cannot be read: ",
                                                 is_end ? "there is none in PEM" : error));
}

absl::Status Trust::Check(const Certificate& certificate, absl::Span<const Certificate> between,
                          Side side, absl::Time now) const {
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> context(
      X509_STORE_CTX_new(), &X509_STORE_CTX_free);
  STACK_OF(X509)* const untrusted = sk_X509_new_null();
  const absl::Cleanup freeing = [untrusted] { sk_X509_free(untrusted); };
  SLIP_CHECK(context != nullptr && untrusted != nullptr);
  for (const Certificate& one : between) sk_X509_push(untrusted, one.get());
  SLIP_CHECK(X509_STORE_CTX_init(context.get(), store_.get(), certificate.get(), untrusted) == 1);
  X509_STORE_CTX_set_time(context.get(), 0, absl::ToTimeT(now));
  X509_STORE_CTX_set_purpose(
      context.get(), side == Side::kServer ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT);
  const bool is_right = X509_verify_cert(context.get()) == 1;
  const int error = X509_STORE_CTX_get_error(context.get());
  const int depth = X509_STORE_CTX_get_error_depth(context.get());
  ERR_clear_error();
  if (is_right) return CheckRevoked(ChainOf(context.get()));
  const absl::string_view whose = WhoseAt(depth);
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return absl::UnauthenticatedError(
          depth == 0 ? absl::StrCat(whose, " expired on ", MinuteOf(certificate.expires_at()))
                     : absl::StrCat(whose, " has expired"));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return absl::UnauthenticatedError(
          depth == 0 ? absl::StrCat(whose, " counts only from ", MinuteOf(certificate.begins_at()),
                                    " on: is a clock wrong?")
                     : absl::StrCat(whose, " does not count yet: is a clock wrong?"));
    case X509_V_ERR_INVALID_PURPOSE:
      return absl::UnauthenticatedError(
          absl::StrCat(whose, " is not for ", side == Side::kServer ? "nodes" : "clients"));
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return absl::UnauthenticatedError(
          absl::StrCat("its certificate was made by another authority, ", certificate.issuer(),
                       ", than ", SubjectsOf(authorities_)));
    default:
      return absl::UnauthenticatedError(
          absl::StrCat(whose, " does not count: ", X509_verify_cert_error_string(error)));
  }
}

absl::Status Trust::CheckRevoked(absl::Span<const Certificate> chain) const {
  const auto found = std::find_if(chain.begin(), chain.end(),
                                  [this](const Certificate& one) { return IsRevoked(one); });
  if (found == chain.end()) return absl::OkStatus();
  return absl::UnauthenticatedError(
      absl::StrCat(WhoseAt(found - chain.begin()), " ", found->serial(), " was revoked"));
}

bool Trust::IsRevoked(const Certificate& certificate) const {
  const X509_NAME* const issuer = X509_get_issuer_name(certificate.get());
  return std::any_of(revoked_.begin(), revoked_.end(), [&](const CrlPointer& crl) {
    X509_REVOKED* entry = nullptr;
    return X509_NAME_cmp(X509_CRL_get_issuer(crl.get()), issuer) == 0 &&
           X509_CRL_get0_by_cert(crl.get(), &entry, certificate.get()) == 1;
  });
}

}  // namespace slipstream::node
