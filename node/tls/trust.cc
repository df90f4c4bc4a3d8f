#include "node/tls/trust.h"

#include <openssl/err.h>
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

namespace slipstream::node {
namespace {

std::string MinuteOf(absl::Time time) {
  return absl::FormatTime("%Y-%m-%d %H:%M UTC", time, absl::UTCTimeZone());
}

// `depth` is the place of `link` in a chain.
std::string LinkInWords(const Certificate& link, size_t depth) {
  if (depth == 0) return "its certificate";
  return absl::StrCat("the certificate of its authority ", link.SubjectInWords());
}

// Returns as much of the chain as was found.
Chain ChainOf(X509_STORE_CTX* context) {
  const STACK_OF(X509)* const links = X509_STORE_CTX_get0_chain(context);
  Chain chain;
  for (int depth = 0; depth < sk_X509_num(links); ++depth) {
    X509* const link = sk_X509_value(links, depth);
    SLIP_CHECK(X509_up_ref(link) == 1);
    chain.emplace_back(X509Pointer(link));
  }
  return chain;
}

// Says what `error` of OpenSSL's means for the link at `depth`.
std::string FaultInWords(int error, const Chain& chain, size_t depth, Side side,
                         absl::Span<const Certificate> authorities) {
  const Certificate& link = chain[depth];
  const std::string whose = LinkInWords(link, depth);
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return absl::StrCat(whose, " expired on ", MinuteOf(link.expires_at()));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return absl::StrCat(whose, " counts only from ", MinuteOf(link.begins_at()),
                          " on: is a clock wrong?");
    case X509_V_ERR_INVALID_PURPOSE:
      return absl::StrCat(whose, " lacks the use ",
                          side == Side::kServer ? "serverAuth, which a node needs"
                                                : "clientAuth, which clients and nodes need");
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return absl::StrCat("its certificate was made by another authority, ", link.IssuerInWords(),
                          ", than ",
                          absl::StrJoin(authorities, "; ", [](std::string* out, const auto& one) {
                            absl::StrAppend(out, one.SubjectInWords());
                          }));
    default:
      return absl::StrCat(whose, " does not count: ", X509_verify_cert_error_string(error));
  }
}

}  // namespace

Trust::Trust(std::vector<Certificate> authorities, std::vector<RevocationList> lists)
    : authorities_(std::move(authorities)), lists_(std::move(lists)), store_(X509_STORE_new()) {
  SLIP_CHECK(store_ != nullptr);
  for (const Certificate& authority : authorities_) {
    SLIP_CHECK(X509_STORE_add_cert(store_.get(), authority.get()) == 1);
  }
  // An authority that another one has made, as those of a company are, is believed by itself.
  X509_STORE_set_flags(store_.get(), X509_V_FLAG_PARTIAL_CHAIN);
}

absl::StatusOr<Chain> Trust::FindChain(const Certificate& certificate,
                                       absl::Span<const Certificate> between, Side side,
                                       absl::Time now) const {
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
  const auto depth = static_cast<size_t>(X509_STORE_CTX_get_error_depth(context.get()));
  ERR_clear_error();
  Chain chain = ChainOf(context.get());
  if (is_right) return chain;
  if (depth >= chain.size()) {
    return absl::UnauthenticatedError(
        absl::StrCat("its certificate does not count: ", X509_verify_cert_error_string(error)));
  }
  return absl::UnauthenticatedError(FaultInWords(error, chain, depth, side, authorities_));
}

absl::Status Trust::CheckRevoked(const Chain& chain) const {
  for (size_t depth = 0; depth < chain.size(); ++depth) {
    const Certificate& link = chain[depth];
    const auto is_revoked_by = [this, &link](const Certificate& maker) {
      return std::any_of(lists_.begin(), lists_.end(), [&](const RevocationList& list) {
        return list.Has(link) && list.IsOf(maker);
      });
    };
    // The last link is believed by itself, and yet another of the authorities may have made it.
    const bool is_revoked =
        depth + 1 < chain.size()
            ? is_revoked_by(chain[depth + 1])
            : std::any_of(authorities_.begin(), authorities_.end(), is_revoked_by);
    if (!is_revoked) continue;
    return absl::UnauthenticatedError(absl::StrCat(depth == 0 ? "its" : "the authority's",
                                                   " certificate ", link.serial(), " was revoked"));
  }
  return absl::OkStatus();
}

const Certificate& FirstToEnd(const Chain& chain) {
  return *std::min_element(chain.rbegin(), chain.rend(), [](const auto& left, const auto& right) {
    return left.expires_at() < right.expires_at();
  });
}

}  // namespace slipstream::node
