#include "node/tls/credentials.h"

#include <fcntl.h>
#include <openssl/ssl.h>
#include <unistd.h>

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

absl::StatusOr<std::shared_ptr<const Credentials>> Credentials::Check(const std::string& directory,
                                                                      CredentialFiles files,
                                                                      absl::Time now) {
  // The list of what is revoked is read after the authorities, so that an error is of one file.
  absl::StatusOr<Trust> trust = Trust::Read(files.authorities_pem, "");
  SLIP_RETURN_IF_ERROR(OfFile(directory, kAuthorityFile, trust.status()));
  trust = Trust::Read(files.authorities_pem, files.revoked_pem);
  SLIP_RETURN_IF_ERROR(OfFile(directory, kRevokedFile, trust.status()));
  absl::StatusOr<std::vector<Certificate>> chain = Certificate::ReadAll(files.certificate_pem);
  SLIP_RETURN_IF_ERROR(OfFile(directory, kCertificateFile, chain.status()));
  const Certificate& own = chain->front();
  const absl::StatusOr<Identity> identity = own.identity();
  SLIP_RETURN_IF_ERROR(OfFile(directory, kCertificateFile, identity.status()));
  const Side side = identity->role == Role::kPeer ? Side::kServer : Side::kClient;
  SLIP_RETURN_IF_ERROR(
      OfFile(directory, kCertificateFile,
             trust->Check(own, absl::MakeConstSpan(*chain).subspan(1), side, now)));
  const absl::StatusOr<KeyPointer> key = ReadKey(files.key_pem);
  SLIP_RETURN_IF_ERROR(OfFile(directory, kKeyFile, key.status()));
  SLIP_RETURN_IF_ERROR(OfFile(directory, kKeyFile, own.CheckKey(*key)));
  std::shared_ptr<const Credentials> credentials(
      new Credentials(std::move(files), *identity, *std::move(chain), *std::move(trust)));
  SLIP_RETURN_IF_ERROR(OfFile(directory, kCertificateFile, credentials->NewContext().status()));
  return credentials;
}

absl::StatusOr<TlsContextPointer> Credentials::NewContext() const {
  SLIP_ASSIGN_OR_RETURN(const KeyPointer key, ReadKey(files_.key_pem));
  TlsContextPointer context(SSL_CTX_new(TLS_method()));
  bool is_taken = context != nullptr &&
                  SSL_CTX_use_certificate(context.get(), certificate().get()) == 1 &&
                  SSL_CTX_use_PrivateKey(context.get(), key.get()) == 1;
  for (const Certificate& between : absl::MakeConstSpan(chain_).subspan(1)) {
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

absl::StatusOr<Identity> Credentials::CheckClient(absl::string_view pem,
                                                  absl::string_view between_pem,
                                                  absl::Time now) const {
  if (pem.empty()) return absl::UnauthenticatedError("it showed no certificate");
  SLIP_ASSIGN_OR_RETURN(const std::vector<Certificate> certificates, Certificate::ReadAll(pem));
  const Certificate& certificate = certificates.front();
  absl::StatusOr<Identity> checked = CheckOther(certificate, between_pem, Side::kClient, now);
  if (checked.ok()) return checked;
  const absl::StatusOr<Identity> claimed = certificate.identity();
  if (!claimed.ok()) return checked;
  return absl::UnauthenticatedError(
      absl::StrCat(checked.status().message(), "; it came as ", InWords(*claimed)));
}

absl::StatusOr<Identity> Credentials::CheckNode(absl::string_view pem,
                                                absl::string_view between_pem,
                                                const std::string& host, absl::Time now) const {
  SLIP_ASSIGN_OR_RETURN(const std::vector<Certificate> certificates, Certificate::ReadAll(pem));
  const Certificate& certificate = certificates.front();
  SLIP_ASSIGN_OR_RETURN(Identity identity,
                        CheckOther(certificate, between_pem, Side::kServer, now));
  if (identity.role != Role::kPeer) {
    return absl::UnauthenticatedError(
        absl::StrCat("its certificate is that of a client, ", InWords(identity)));
  }
  if (const absl::Status status = certificate.CheckHost(host); !status.ok()) {
    return absl::UnauthenticatedError(status.message());
  }
  return identity;
}

absl::StatusOr<Identity> Credentials::CheckOther(const Certificate& certificate,
                                                 absl::string_view between_pem, Side side,
                                                 absl::Time now) const {
  SLIP_ASSIGN_OR_RETURN(const std::vector<Certificate> between, ReadBetween(between_pem));
  SLIP_RETURN_IF_ERROR(trust_.Check(certificate, between, side, now));
  absl::StatusOr<Identity> identity = certificate.identity();
  if (!identity.ok()) return absl::UnauthenticatedError(identity.status().message());
  if (identity->cluster != identity_.cluster) {
    return absl::UnauthenticatedError(absl::StrCat(
        "its certificate is for the cluster ", identity->cluster, ", not for ", identity_.cluster));
  }
  return identity;
}

}  // namespace slipstream::node
