// TestAuthority: an authority in a folder of the test's own, and directories for --tls-dir.
#ifndef SLIPSTREAM_NODE_TLS_TESTING_TEST_AUTHORITY_H_
#define SLIPSTREAM_NODE_TLS_TESTING_TEST_AUTHORITY_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "node/tls/authority.h"

namespace slipstream::node {

struct TestCertificate {
  std::vector<std::string> hosts;
  absl::Time made_at;  // The present, unless it is set.
  absl::Duration valid_for = absl::Hours(24);
};

class TestAuthority {
 public:
  explicit TestAuthority(const std::string& cluster = "test");

  // Makes a certificate, and a directory with it. Returns the directory's path.
  std::string MakeDirectory(Role role, const std::string& name,
                            const TestCertificate& options = {});
  // Writes a new certificate into a directory that is there.
  void Renew(const std::string& directory, Role role, const std::string& name,
             const TestCertificate& options = {});
  // Revokes the certificate in `of`; the list is written to each of `directories`.
  void Revoke(const std::string& of, const std::vector<std::string>& directories);
  // Returns a list that revokes nothing.
  std::string EmptyListAt(absl::Time time) const { return *authority_.Revoke("", {}, time); }

  const std::string& certificate_pem() const { return own_.certificate_pem; }

 private:
  const std::string cluster_;
  const CertifiedKey own_;
  const Authority authority_;
  std::string revoked_pem_;
};

// Replaces a file at once, as a careful operator does.
void WriteTestFile(const std::string& path, absl::string_view bytes);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_TESTING_TEST_AUTHORITY_H_
