#include "node/tls/testing/test_authority.h"

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/check.h"
#include "node/tls/credentials.h"

namespace slipstream::node {

void WriteTestFile(const std::string& path, absl::string_view bytes) {
  const std::string partial = path + ".partial";
  std::ofstream file(partial, std::ios::binary);
  file.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  file.close();
  SLIP_CHECK(file.good());
  SLIP_CHECK(std::rename(partial.c_str(), path.c_str()) == 0);
}

TestAuthority::TestAuthority(const std::string& cluster)
    : cluster_(cluster),
      own_(Authority::Create(cluster, absl::Now(), absl::Hours(24 * 365))),
      authority_(std::move(Authority::ReadAll(own_)->front())) {}

std::string TestAuthority::MakeDirectory(Role role, const std::string& name,
                                         const TestCertificate& options) {
  const char* const folder = std::getenv("TEST_TMPDIR");
  std::string directory =
      absl::StrCat(folder == nullptr ? "/tmp" : folder, "/tls-", name, "-XXXXXX");
  SLIP_CHECK(mkdtemp(directory.data()) != nullptr);
  Renew(directory, role, name, options);
  return directory;
}

void TestAuthority::Renew(const std::string& directory, Role role, const std::string& name,
                          const TestCertificate& options) {
  const absl::Time made_at = options.made_at == absl::Time() ? absl::Now() : options.made_at;
  const absl::StatusOr<CertifiedKey> issued =
      authority_.Issue({.identity = {.cluster = cluster_, .role = role, .name = name},
                        .hosts = options.hosts,
                        .valid_for = options.valid_for},
                       made_at);
  SLIP_CHECK_OK(issued.status());
  WriteTestFile(absl::StrCat(directory, "/", kAuthorityFile), own_.certificate_pem);
  WriteTestFile(absl::StrCat(directory, "/", kKeyFile), issued->key_pem);
  WriteTestFile(absl::StrCat(directory, "/", kCertificateFile), issued->certificate_pem);
}

void TestAuthority::Revoke(const std::string& of, const std::vector<std::string>& directories) {
  const absl::StatusOr<std::string> pem = ReadPemFile(absl::StrCat(of, "/", kCertificateFile));
  SLIP_CHECK_OK(pem.status());
  const absl::StatusOr<std::vector<Certificate>> certificates = Certificate::ReadAll(*pem);
  SLIP_CHECK_OK(certificates.status());
  const absl::StatusOr<std::string> list =
      authority_.Revoke(revoked_pem_, *certificates, absl::Now());
  SLIP_CHECK_OK(list.status());
  revoked_pem_ = *list;
  for (const std::string& directory : directories) {
    WriteTestFile(absl::StrCat(directory, "/", kRevokedFile), revoked_pem_);
  }
}

}  // namespace slipstream::node
