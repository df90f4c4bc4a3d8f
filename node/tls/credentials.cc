#include "node/tls/credentials.h"

#include <fcntl.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "base/status_macros.h"

namespace slipstream::node {
namespace {

// More than a company's list of authorities takes.
constexpr size_t kFileBytesMax = 4 << 20;

absl::Status OfFile(const std::string& directory, absl::string_view file,
                    const absl::Status& status) {
  if (status.ok()) return status;
  return absl::Status(status.code(), absl::StrCat(directory, "/", file, ": ", status.message()));
}

absl::StatusOr<std::vector<Certificate>> ReadBetween(absl::string_view pem) {
  if (pem.empty()) return std::vector<Certificate>();
  return Certificate::ReadAll(pem);
}

// Returns the chain of the first of `shown` that lasts longest, if it does for all that `role`
// needs.
absl::StatusOr<Chain> FindOwnChain(const Trust& trust, absl::Span<const Certificate> shown,
                                   Role role, absl::Time now) {
  const auto find = [&](Side side, absl::Time time) {
    return trust.FindChain(shown.front(), shown.subspan(1), side, time);
  };
  if (role == Role::kPeer) SLIP_RETURN_IF_ERROR(find(Side::kServer, now).status());
  SLIP_ASSIGN_OR_RETURN(Chain chain, find(Side::kClient, now));
  // An authority whose certificate was renewed with the same key may be there twice.
  while (true) {
    absl::StatusOr<Chain> later =
        find(Side::kClient, FirstToEnd(chain).expires_at() + absl::Seconds(1));
    if (!later.ok()) return chain;
    chain = *std::move(later);
  }
}

}  // namespace

absl::StatusOr<std::string> ReadPemFile(const std::string& path) {
  const auto error = [&path] {
    const absl::StatusCode code =
        errno == ENOENT ? absl::StatusCode::kNotFound : absl::StatusCode::kUnknown;
    return absl::Status(code, absl::StrCat(path, ": ", std::strerror(errno)));
  };
  const int descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (descriptor < 0) return error();
  const absl::Cleanup closing = [descriptor] { close(descriptor); };
  std::string bytes;
  char block[16 << 10];
  while (true) {
    const ssize_t count = read(descriptor, block, sizeof(block));
    if (count == 0) return bytes;
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return error();
    bytes.append(block, static_cast<size_t>(count));
    if (bytes.size() > kFileBytesMax) {
      return absl::UnknownError(absl::StrCat(path, ": is too long for a file of certificates"));
    }
  }
}

absl::StatusOr<CredentialFiles> ReadCredentialFiles(const std::string& directory) {
  const auto read = [&directory](absl::string_view file) {
    return ReadPemFile(absl::StrCat(directory, "/", file));
  };
  CredentialFiles files;
  SLIP_ASSIGN_OR_RETURN(files.authorities_pem, read(kAuthorityFile));
  SLIP_ASSIGN_OR_RETURN(files.certificate_pem, read(kCertificateFile));
  SLIP_ASSIGN_OR_RETURN(files.key_pem, read(kKeyFile));
  absl::StatusOr<std::string> revoked = read(kRevokedFile);
  if (!revoked.ok() && !absl::IsNotFound(revoked.status())) return revoked.status();
  if (revoked.ok()) files.revoked_pem = *std::move(revoked);
  return files;
}

Credentials::Credentials(CredentialFiles files, Identity identity, std::vector<Certificate> shown,
                         Chain chain, Trust trust)
    : files_(std::move(files)),
      identity_(std::move(identity)),
      shown_(std::move(shown)),
      chain_(std::move(chain)),
      trust_(std::move(trust)) {
  for (const RevocationList& list : trust_.lists()) {
    if (FindSigner(list) != nullptr) continue;
    stray_list_ = absl::StrCat(kRevokedFile, " has a list that no authority in ", kAuthorityFile,
                               " or ", kCertificateFile, " has signed, but ", list.IssuerInWords());
  }
}

absl::StatusOr<std::shared_ptr<const Credentials>> Credentials::Assemble(
    const std::string& directory, CredentialFiles files, absl::Time now) {
  absl::StatusOr<std::vector<Certificate>> authorities =
      Certificate::ReadAll(files.authorities_pem);
  SLIP_RETURN_IF_ERROR(OfFile(directory, kAuthorityFile, authorities.status()));
  absl::StatusOr<std::vector<RevocationList>> lists = RevocationList::ReadAll(files.revoked_pem);
  SLIP_RETURN_IF_ERROR(OfFile(directory, kRevokedFile, lists.status()));
  Trust trust(*std::move(authorities), *std::move(lists));
  absl::StatusOr<std::vector<Certificate>> shown = Certificate::ReadAll(files.certificate_pem);
  SLIP_RETURN_IF_ERROR(OfFile(directory, kCertificateFile, shown.status()));
  const absl::StatusOr<Identity> identity = shown->front().identity();
  SLIP_RETURN_IF_ERROR(OfFile(directory, kCertificateFile, identity.status()));
  absl::StatusOr<Chain> chain = FindOwnChain(trust, *shown, identity->role, now);
  SLIP_RETURN_IF_ERROR(OfFile(directory, kCertificateFile, chain.status()));
  const absl::StatusOr<KeyPointer> key = ReadKey(files.key_pem);
  SLIP_RETURN_IF_ERROR(OfFile(directory, kKeyFile, key.status()));
  SLIP_RETURN_IF_ERROR(OfFile(directory, kKeyFile, shown->front().CheckKey(*key)));
  std::shared_ptr<const Credentials> credentials(new Credentials(
      std::move(files), *identity, *std::move(shown), *std::move(chain), std::move(trust)));
  SLIP_RETURN_IF_ERROR(OfFile(directory, kCertificateFile, credentials->NewContext().status()));
  return credentials;
}

absl::StatusOr<std::shared_ptr<const Credentials>> Credentials::Check(const std::string& directory,
                                                                      CredentialFiles files,
                                                                      absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(std::shared_ptr<const Credentials> credentials,
                        Assemble(directory, std::move(files), now));
  SLIP_RETURN_IF_ERROR(OfFile(directory, kCertificateFile, credentials->CheckOwn(now)));
  return credentials;
}

absl::StatusOr<std::shared_ptr<const Credentials>> Credentials::CheckNext(
    const std::string& directory, CredentialFiles files, absl::Time now) const {
  const bool is_same_own = files.certificate_pem == files_.certificate_pem;
  const absl::Time last_valid_at = first_to_end().expires_at() - absl::Seconds(1);
  absl::StatusOr<std::shared_ptr<const Credentials>> next = Check(directory, files, now);
  if (!next.ok() && is_same_own) {
    next = Assemble(directory, std::move(files), std::min(now, last_valid_at));
  }
  SLIP_RETURN_IF_ERROR(next.status());
  SLIP_RETURN_IF_ERROR(OfFile(directory, kRevokedFile, (*next)->CheckListsAgainst(*this)));
  if (identity_.role == Role::kPeer && (*next)->identity().role != Role::kPeer) {
    return OfFile(directory, kCertificateFile,
                  absl::FailedPreconditionError(absl::StrCat(
                      "its certificate is that of a client, ", InWords((*next)->identity()))));
  }
  return next;
}

absl::Status Credentials::CheckOwn(absl::Time now) const {
  SLIP_ASSIGN_OR_RETURN(
      const Chain chain,
      trust_.FindChain(certificate(), absl::MakeConstSpan(shown_).subspan(1), Side::kClient, now));
  return trust_.CheckRevoked(chain);
}

const Certificate* Credentials::FindSigner(const RevocationList& list) const {
  for (const absl::Span<const Certificate> known :
       {trust_.authorities(), absl::MakeConstSpan(shown_).subspan(1)}) {
    for (const Certificate& authority : known) {
      if (list.IsOf(authority)) return &authority;
    }
  }
  return nullptr;
}

absl::Status Credentials::CheckListsAgainst(const Credentials& earlier) const {
  for (const RevocationList& had : earlier.trust_.lists()) {
    const Certificate* const signer = FindSigner(had);
    if (signer == nullptr) continue;
    const auto follows = [&](const RevocationList& list) {
      return list.Follows(had) && list.IsOf(*signer);
    };
    if (std::any_of(trust_.lists().begin(), trust_.lists().end(), follows)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the list of ", signer->SubjectInWords(),
                     " is missing or older than before, which would undo revocations"));
  }
  return absl::OkStatus();
}

absl::StatusOr<TlsContextPointer> Credentials::NewContext() const {
  SLIP_ASSIGN_OR_RETURN(const KeyPointer key, ReadKey(files_.key_pem));
  TlsContextPointer context(SSL_CTX_new(TLS_method()));
  bool is_taken = context != nullptr &&
                  SSL_CTX_use_certificate(context.get(), certificate().get()) == 1 &&
                  SSL_CTX_use_PrivateKey(context.get(), key.get()) == 1;
  for (const Certificate& between : absl::MakeConstSpan(shown_).subspan(1)) {
    is_taken = is_taken && SSL_CTX_add1_chain_cert(context.get(), between.get()) == 1;
  }
  if (is_taken) return context;
  return absl::InvalidArgumentError(absl::StrCat("it is of no use for TLS: ", TakeOpensslError()));
}

absl::StatusOr<std::shared_ptr<const Credentials>> Credentials::Load(const std::string& directory,
                                                                     absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(CredentialFiles files, ReadCredentialFiles(directory));
  return Check(directory, std::move(files), now);
}

absl::StatusOr<Verified> Credentials::CheckClient(absl::string_view pem,
                                                  absl::string_view between_pem,
                                                  absl::Time now) const {
  if (pem.empty()) return absl::UnauthenticatedError("it showed no certificate");
  SLIP_ASSIGN_OR_RETURN(const std::vector<Certificate> certificates, Certificate::ReadAll(pem));
  const Certificate& certificate = certificates.front();
  absl::StatusOr<Verified> checked = CheckOther(certificate, between_pem, Side::kClient, now);
  if (checked.ok()) return checked;
  const absl::StatusOr<Identity> claimed = certificate.identity();
  if (!claimed.ok()) return checked;
  return absl::UnauthenticatedError(
      absl::StrCat(checked.status().message(), "; it came as ", InWords(*claimed)));
}

absl::StatusOr<Verified> Credentials::CheckNode(absl::string_view pem,
                                                absl::string_view between_pem,
                                                const std::string& host, absl::Time now) const {
  SLIP_ASSIGN_OR_RETURN(const std::vector<Certificate> certificates, Certificate::ReadAll(pem));
  const Certificate& certificate = certificates.front();
  SLIP_ASSIGN_OR_RETURN(Verified node, CheckOther(certificate, between_pem, Side::kServer, now));
  if (node.identity.role != Role::kPeer) {
    return absl::UnauthenticatedError(
        absl::StrCat("its certificate is that of a client, ", InWords(node.identity)));
  }
  if (const absl::Status status = certificate.CheckHost(host); !status.ok()) {
    return absl::UnauthenticatedError(status.message());
  }
  return node;
}

absl::StatusOr<Verified> Credentials::CheckOther(const Certificate& certificate,
                                                 absl::string_view between_pem, Side side,
                                                 absl::Time now) const {
  SLIP_ASSIGN_OR_RETURN(const std::vector<Certificate> between, ReadBetween(between_pem));
  SLIP_ASSIGN_OR_RETURN(const Chain chain, trust_.FindChain(certificate, between, side, now));
  SLIP_RETURN_IF_ERROR(trust_.CheckRevoked(chain));
  absl::StatusOr<Identity> identity = certificate.identity();
  if (!identity.ok()) return absl::UnauthenticatedError(identity.status().message());
  if (identity->cluster != identity_.cluster) {
    return absl::UnauthenticatedError(absl::StrCat(
        "its certificate is for the cluster ", identity->cluster, ", not for ", identity_.cluster));
  }
  return Verified{.identity = *std::move(identity), .ends_at = FirstToEnd(chain).expires_at()};
}

}  // namespace slipstream::node
