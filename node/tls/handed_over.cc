#include "node/tls/handed_over.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "node/tls/certificate.h"

namespace slipstream::node {
namespace {

using Certificates = std::vector<Certificate>;

Certificates CertificatesIn(absl::string_view pem) {
  absl::StatusOr<Certificates> read = Certificate::ReadAll(pem);
  return read.ok() ? *std::move(read) : Certificates();
}

// Returns the pairs of `offers` that it has added to `trusted`.
std::string AddAuthorities(absl::Span<const HandedOver> offers, Certificates& trusted,
                           CredentialFiles& files) {
  std::string taken_pem;
  for (const HandedOver& offer : offers) {
    Certificates pairs = CertificatesIn(offer.authorities_pem);
    for (size_t index = 0; index + 1 < pairs.size(); index += 2) {
      Certificate& next = pairs[index];
      const Certificate& endorsement = pairs[index + 1];
      const auto endorses = [&](const Certificate& each) { return endorsement.IsMadeBy(each); };
      // Any client has a certificate for a key of its own, but none of an authority.
      if (std::find(trusted.begin(), trusted.end(), next) != trusted.end() ||
          !endorsement.is_authority() || !endorsement.HasKeyOf(next) ||
          std::none_of(trusted.begin(), trusted.end(), endorses)) {
        continue;
      }
      taken_pem += next.ToPem() + endorsement.ToPem();
      files.authorities_pem += "\n" + next.ToPem();
      trusted.push_back(std::move(next));
    }
  }
  return taken_pem;
}

// When the maker of `certificate` was made, and its place for a tie. None if it is not trusted.
absl::optional<std::pair<absl::Time, size_t>> RankOfMaker(const Certificate& certificate,
                                                          const Certificates& trusted) {
  for (size_t index = 0; index < trusted.size(); ++index) {
    if (certificate.IsMadeBy(trusted[index])) return std::pair(trusted[index].begins_at(), index);
  }
  return absl::nullopt;
}

bool Supersedes(const Certificate& later, const Certificate& earlier, const Certificates& trusted) {
  const auto rank = RankOfMaker(later, trusted);
  if (!rank.has_value() || !later.HasKeyOf(earlier)) return false;
  return std::pair(*rank, later.expires_at()) >
         std::pair(RankOfMaker(earlier, trusted).value_or(*rank), earlier.expires_at());
}

}  // namespace

HandedOver ReadHandedOver(const std::string& directory) {
  const auto read = [&directory](absl::string_view file) {
    return ReadPemFile(absl::StrCat(directory, "/", file)).value_or("");
  };
  return {read(kRenewedCertificateFile), read(kLaterAuthoritiesFile)};
}

HandedOver ApplyHandedOver(absl::Span<const HandedOver> offers, CredentialFiles& files) {
  Certificates trusted = CertificatesIn(files.authorities_pem);
  HandedOver taken{.authorities_pem = AddAuthorities(offers, trusted, files)};
  for (const HandedOver& offer : offers) {
    const Certificates own = CertificatesIn(files.certificate_pem);
    const Certificates renewal = CertificatesIn(offer.certificate_pem);
    if (!own.empty() && !renewal.empty() && Supersedes(renewal.front(), own.front(), trusted))
      files.certificate_pem = taken.certificate_pem = offer.certificate_pem;
  }
  return taken;
}

}  // namespace slipstream::node
