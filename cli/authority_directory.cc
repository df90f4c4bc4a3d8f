#include "cli/authority_directory.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/terminal/output_file.h"
#include "cli/terminal/text.h"
#include "node/tls/credentials.h"

namespace slipstream::cli {
namespace {

constexpr char kKeyName[] = "/ca.key";
constexpr char kIssuedName[] = "/issued";

// Of a file that is in each directory for --tls-dir too.
std::string SharedPath(const std::string& directory, absl::string_view name) {
  return absl::StrCat(directory, "/", name);
}

absl::Status MakeFolder(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (!error) return absl::OkStatus();
  return absl::UnknownError(absl::StrCat("cannot make ", path, ": ", error.message()));
}

}  // namespace

absl::StatusOr<AuthorityDirectory> AuthorityDirectory::Create(const std::string& path,
                                                              absl::string_view cluster,
                                                              absl::Time now,
                                                              absl::Duration valid_for) {
  SLIP_RETURN_IF_ERROR(MakeFolder(path + kIssuedName));
  const node::CertifiedKey own = node::Authority::Create(cluster, now, valid_for);
  // The key first: an authority without one could not be made anew.
  SLIP_RETURN_IF_ERROR(
      WriteFile(path + kKeyName, own.key_pem, OnExisting::kRefuse, Readers::kOwner));
  SLIP_RETURN_IF_ERROR(
      WriteFile(SharedPath(path, node::kAuthorityFile), own.certificate_pem, OnExisting::kRefuse));
  return Open(path);
}

absl::StatusOr<AuthorityDirectory> AuthorityDirectory::Open(const std::string& path) {
  node::CertifiedKey own;
  absl::StatusOr<std::string> certificate_pem =
      node::ReadPemFile(SharedPath(path, node::kAuthorityFile));
  if (absl::IsNotFound(certificate_pem.status())) {
    return absl::FailedPreconditionError(absl::StrCat(certificate_pem.status().message(),
                                                      "\nhint: slipctl cert init --ca-dir ", path,
                                                      " makes an authority"));
  }
  if (!certificate_pem.ok()) return certificate_pem.status();
  own.certificate_pem = *std::move(certificate_pem);
  SLIP_ASSIGN_OR_RETURN(own.key_pem, node::ReadPemFile(path + kKeyName));
  absl::StatusOr<std::vector<node::Authority>> authority = node::Authority::ReadAll(own);
  if (!authority.ok()) {
    return absl::Status(authority.status().code(),
                        absl::StrCat(path, ": ", authority.status().message()));
  }
  return AuthorityDirectory(path, std::move(own.certificate_pem), std::move(authority->front()));
}

absl::StatusOr<std::string> AuthorityDirectory::RevokedPem() const {
  absl::StatusOr<std::string> pem = node::ReadPemFile(SharedPath(path_, node::kRevokedFile));
  if (absl::IsNotFound(pem.status())) return "";
  return pem;
}

absl::StatusOr<node::CertifiedKey> AuthorityDirectory::Issue(
    const node::CertificateRequest& request, absl::Time now) const {
  SLIP_ASSIGN_OR_RETURN(node::CertifiedKey issued, authority_.Issue(request, now));
  SLIP_ASSIGN_OR_RETURN(const std::vector<node::Certificate> certificates,
                        node::Certificate::ReadAll(issued.certificate_pem));
  SLIP_RETURN_IF_ERROR(MakeFolder(path_ + kIssuedName));
  // Before anybody has it, so that it can be revoked.
  SLIP_RETURN_IF_ERROR(
      WriteFile(absl::StrCat(path_, kIssuedName, "/", certificates.front().serial(), ".crt"),
                issued.certificate_pem, OnExisting::kRefuse));
  return issued;
}

absl::StatusOr<std::vector<node::Certificate>> AuthorityDirectory::Issued() const {
  std::vector<node::Certificate> issued;
  std::error_code error;
  std::filesystem::directory_iterator entry(path_ + kIssuedName, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    if (entry->path().extension() != ".crt") continue;
    const std::string path = entry->path().string();
    SLIP_ASSIGN_OR_RETURN(const std::string pem, node::ReadPemFile(path));
    absl::StatusOr<std::vector<node::Certificate>> certificates = node::Certificate::ReadAll(pem);
    if (!certificates.ok()) {
      return absl::Status(certificates.status().code(),
                          absl::StrCat(path, ": ", certificates.status().message()));
    }
    issued.push_back(std::move(certificates->front()));
  }
  if (!error) return issued;
  return absl::UnknownError(
      absl::StrCat("cannot read ", path_, kIssuedName, ": ", error.message()));
}

absl::StatusOr<std::vector<node::Certificate>> AuthorityDirectory::Revoke(absl::string_view whose,
                                                                          absl::Time now) const {
  SLIP_ASSIGN_OR_RETURN(std::vector<node::Certificate> found, Issued());
  const auto is_of_another = [whose](const node::Certificate& certificate) {
    const absl::StatusOr<node::Identity> identity = certificate.identity();
    return certificate.serial() != whose && !(identity.ok() && identity->name == whose);
  };
  found.erase(std::remove_if(found.begin(), found.end(), is_of_another), found.end());
  if (found.empty()) {
    return absl::NotFoundError(absl::StrCat(path_, " has made no certificate for ", Quote(whose)));
  }
  SLIP_ASSIGN_OR_RETURN(const std::string revoked_pem, RevokedPem());
  SLIP_ASSIGN_OR_RETURN(const std::string next_pem, authority_.Revoke(revoked_pem, found, now));
  SLIP_RETURN_IF_ERROR(
      WriteFile(SharedPath(path_, node::kRevokedFile), next_pem, OnExisting::kReplace));
  return found;
}

}  // namespace slipstream::cli
