#include "node/edge/hub_certificate.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "node/tls/credentials.h"
#include "storage/format/replace_file.h"

namespace slipstream::node {

HubCertificate::HubCertificate(std::string directory, storage::FileSystem* fs,
                               const std::string& data_directory)
    : directory_(std::move(directory)), fs_(fs) {
  // Save replaces a file that cannot be read.
  for (const std::string& each : {directory_, data_directory}) stored_[each] = ReadHandedOver(each);
}

absl::StatusOr<TransportSecurity*> HubCertificate::Open(absl::Time now) {
  absl::MutexLock lock(&open_mutex_);
  absl::Status counts;
  if (security_ == nullptr) {
    auto opened = TransportSecurity::OpenAmended(directory_, now,
                                                 [this](CredentialFiles& files) { Amend(files); });
    counts = opened.status();
    if (opened.ok()) security_ = *std::move(opened);
  } else {
    counts = security_->credentials()->CheckOwn(now);
  }
  if (counts.ok()) return security_.get();
  return absl::UnavailableError(
      absl::StrCat("--hub-tls-dir: ", counts.message(),
                   "; if this machine's clock is right, copy a new certificate there"));
}

TransportSecurity* HubCertificate::security() const {
  absl::MutexLock lock(&open_mutex_);
  return security_.get();
}

absl::Status HubCertificate::Take(const HandedOver& offer, absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(const TransportSecurity* const security, Open(now));
  const std::shared_ptr<const Credentials> present = security->credentials();
  {
    absl::MutexLock lock(&mutex_);
    CredentialFiles files = given_;
    const HandedOver taken = ApplyHandedOver({in_use_, offer}, files);
    const bool has_certificate =
        offer.certificate_pem.empty() || offer.certificate_pem == files.certificate_pem;
    if (!has_certificate || !absl::StrContains(taken.authorities_pem, offer.authorities_pem)) {
      return absl::InvalidArgumentError(
          "it is for another key, ends no later, or no trusted authority has signed it");
    }
    const auto next = Credentials::Check(directory_, files, now);
    if (!next.ok()) return absl::InvalidArgumentError(next.status().message());
    if ((*next)->identity().name != present->identity().name)
      return absl::InvalidArgumentError("it is for another name");
    in_use_ = taken;
    amended_ = std::move(files);
  }
  return Save();
}

absl::Status HubCertificate::Save() {
  absl::MutexLock lock(&mutex_);
  absl::Status status;
  const auto save = [&](const std::string& directory, absl::string_view file,
                        const std::string& pem, std::string& stored_pem) {
    if (pem.empty() || pem == stored_pem) return;
    const absl::Status replaced = storage::ReplaceFile(fs_, directory, file, pem);
    if (replaced.ok()) stored_pem = pem;
    status.Update(replaced);
  };
  for (auto& [directory, stored] : stored_) {
    // First the authority, without which its certificate would not count.
    save(directory, kLaterAuthoritiesFile, in_use_.authorities_pem, stored.authorities_pem);
    save(directory, kRenewedCertificateFile, in_use_.certificate_pem, stored.certificate_pem);
  }
  return status;
}

void HubCertificate::Amend(CredentialFiles& files) {
  absl::MutexLock lock(&mutex_);
  if (files != given_) {
    std::vector<HandedOver> offers = {in_use_};
    for (const auto& [directory, stored] : stored_) offers.push_back(stored);
    amended_ = given_ = files;
    in_use_ = ApplyHandedOver(offers, amended_);
  }
  files = amended_;
}

}  // namespace slipstream::node
