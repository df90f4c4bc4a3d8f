#include "node/edge/hub_certificate.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "node/tls/certificate.h"
#include "node/tls/credentials.h"
#include "storage/format/replace_file.h"

namespace slipstream::node {
namespace {

bool IsRenewalOf(const std::string& earlier_pem, const std::string& later_pem) {
  const absl::StatusOr<std::vector<Certificate>> earlier = Certificate::ReadAll(earlier_pem);
  const absl::StatusOr<std::vector<Certificate>> later = Certificate::ReadAll(later_pem);
  return earlier.ok() && later.ok() && later->front().key_id() == earlier->front().key_id() &&
         later->front().expires_at() > earlier->front().expires_at();
}

// `pem` has a certificate.
bool IsSigned(const std::string& pem, const std::string& authorities_pem) {
  const std::vector<Certificate> own = *Certificate::ReadAll(pem);
  const absl::StatusOr<std::vector<Certificate>> authorities =
      Certificate::ReadAll(authorities_pem);
  if (!authorities.ok()) return false;
  for (const Certificate& authority : *authorities) {
    if (own.front().IsMadeBy(authority)) return true;
  }
  return false;
}

}  // namespace

HubCertificate::HubCertificate(std::string directory, storage::FileSystem* fs,
                               const std::string& data_directory)
    : directory_(std::move(directory)), fs_(fs) {
  for (const std::string& each : {directory_, data_directory}) {
    // Save replaces one that cannot be read.
    stored_pems_[each] = ReadPemFile(storage::JoinPath(each, kRenewedCertificateFile)).value_or("");
  }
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

absl::Status HubCertificate::TakeRenewal(const std::string& pem, absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(const TransportSecurity* const security, Open(now));
  const std::shared_ptr<const Credentials> present = security->credentials();
  CredentialFiles files = present->files();
  const bool is_later = IsRenewalOf(files.certificate_pem, pem);
  files.certificate_pem = pem;
  const auto next = Credentials::Check(directory_, std::move(files), now);
  if (!next.ok()) return absl::InvalidArgumentError(next.status().message());
  if (!is_later || (*next)->identity().name != present->identity().name)
    return absl::InvalidArgumentError("it is for another name, or ends no later");
  {
    absl::MutexLock lock(&mutex_);
    renewed_pem_ = pem;
    compared_pem_.clear();
  }
  return Save();
}

absl::Status HubCertificate::Save() {
  absl::MutexLock lock(&mutex_);
  absl::Status status;
  for (auto& [directory, pem] : stored_pems_) {
    if (renewed_pem_.empty() || pem == renewed_pem_) continue;
    const absl::Status stored =
        storage::ReplaceFile(fs_, directory, kRenewedCertificateFile, renewed_pem_);
    if (stored.ok()) pem = renewed_pem_;
    status.Update(stored);
  }
  return status;
}

void HubCertificate::Amend(CredentialFiles& files) {
  absl::MutexLock lock(&mutex_);
  if (std::exchange(compared_pem_, files.certificate_pem) != files.certificate_pem) {
    std::vector<std::string> renewals = {std::exchange(renewed_pem_, "")};
    for (const auto& [directory, pem] : stored_pems_) renewals.push_back(pem);
    for (const std::string& pem : renewals) {
      // A damaged file must not lock the edge out while another certificate still counts.
      if (IsRenewalOf(files.certificate_pem, pem) && IsSigned(pem, files.authorities_pem))
        files.certificate_pem = renewed_pem_ = pem;
    }
  }
  if (!renewed_pem_.empty()) files.certificate_pem = renewed_pem_;
}

}  // namespace slipstream::node
