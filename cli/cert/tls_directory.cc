#include "cli/cert/tls_directory.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/cert/pem_files.h"
#include "cli/terminal/output_file.h"
#include "node/tls/credentials.h"
#include "node/tls/revocation_list.h"

namespace slipstream::cli {

std::vector<node::Certificate> OthersBelievedBy(const std::string& path,
                                                const AuthorityDirectory& authority) {
  auto believed = ReadCertificates(PathIn(path, node::kAuthorityFile));
  if (!believed.ok()) return {};
  const auto is_known = [&authority](const node::Certificate& one) { return authority.Knows(one); };
  if (std::erase_if(*believed, is_known) == 0) return {};
  return *std::move(believed);
}

absl::StatusOr<std::vector<Holder>> ReadHolders(const AuthorityDirectory& authority,
                                                const std::vector<std::string>& paths) {
  std::vector<Holder> holders;
  for (const std::string& path : paths) {
    SLIP_ASSIGN_OR_RETURN(std::vector<node::Certificate> certificates,
                          ReadCertificates(PathIn(path, node::kCertificateFile)));
    node::Certificate& certificate = certificates.front();
    absl::StatusOr<node::Identity> identity = certificate.identity();
    SLIP_RETURN_IF_ERROR(OfPath(path, identity.status()));
    if (const absl::Status status = authority.CheckInForce(certificate); !status.ok()) {
      return absl::FailedPreconditionError(absl::StrCat(
          path, ": ", status.message(), "\nhint: leave it out, or let it in anew: slipctl cert ",
          identity->role == node::Role::kPeer ? "node " : "client ", identity->name,
          " --replace, with the flags that it was first made with"));
    }
    holders.push_back(
        {.path = path, .identity = *std::move(identity), .certificate = std::move(certificate)});
  }
  return holders;
}

absl::Status WriteTrust(const AuthorityDirectory& authority, const std::string& path) {
  const std::vector<node::Certificate> others = OthersBelievedBy(path, authority);
  const std::string revoked_path = PathIn(path, node::kRevokedFile);
  std::vector<node::RevocationList> lists;
  if (!others.empty()) {
    SLIP_ASSIGN_OR_RETURN(lists, ReadRevocationLists(revoked_path));
  }
  std::erase_if(lists, [&others](const node::RevocationList& list) {
    return std::none_of(others.begin(), others.end(),
                        [&list](const node::Certificate& other) { return list.IsOf(other); });
  });
  SLIP_RETURN_IF_ERROR(WriteFile(PathIn(path, node::kAuthorityFile),
                                 authority.BelievedPem() + JoinPem(others), OnExisting::kReplace));
  const std::string revoked_pem = authority.RevokedPem() + JoinPem(lists);
  std::error_code ignored;
  // One that is there is emptied, not removed, so that a copy of the directory overwrites it too.
  if (revoked_pem.empty() && !std::filesystem::exists(revoked_path, ignored)) {
    return absl::OkStatus();
  }
  return WriteFile(revoked_path, revoked_pem, OnExisting::kReplace);
}

absl::StatusOr<Holder> WriteCertificate(const AuthorityDirectory& authority,
                                        const node::CertificateRequest& request,
                                        const std::string& path, absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(const node::CertifiedKey issued, authority.Issue(request, now));
  SLIP_RETURN_IF_ERROR(MakeFolder(path));
  SLIP_RETURN_IF_ERROR(WriteTrust(authority, path));
  // Whoever reads between the key and its certificate finds that they do not fit, and reads again.
  SLIP_RETURN_IF_ERROR(WriteFile(PathIn(path, node::kKeyFile), issued.key_pem, OnExisting::kReplace,
                                 Readers::kOwner));
  SLIP_RETURN_IF_ERROR(WriteFile(PathIn(path, node::kCertificateFile), issued.certificate_pem,
                                 OnExisting::kReplace));
  SLIP_ASSIGN_OR_RETURN(std::vector<node::Certificate> certificates,
                        node::Certificate::ReadAll(issued.certificate_pem));
  return Holder{
      .path = path, .identity = request.identity, .certificate = std::move(certificates.front())};
}

absl::Status Renew(const AuthorityDirectory& authority, absl::Duration valid_for, absl::Time now,
                   std::vector<Holder>& holders) {
  for (Holder& holder : holders) {
    const node::CertificateRequest request{
        .identity = holder.identity, .hosts = holder.certificate.hosts(), .valid_for = valid_for};
    SLIP_ASSIGN_OR_RETURN(holder, WriteCertificate(authority, request, holder.path, now));
  }
  return absl::OkStatus();
}

}  // namespace slipstream::cli
