// The files of certificates, as `slipctl cert` reads and writes them. Errors name the path.
#ifndef SLIPSTREAM_CLI_CERT_PEM_FILES_H_
#define SLIPSTREAM_CLI_CERT_PEM_FILES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/tls/certificate.h"
#include "node/tls/revocation_list.h"

namespace slipstream::cli {

std::string PathIn(const std::string& directory, absl::string_view file);
// Also those above it; it may be there already.
absl::Status MakeFolder(const std::string& path);
// Returns `status` with `path` in front of its message.
absl::Status OfPath(const std::string& path, const absl::Status& status);

// At least one. NOT_FOUND if the file is missing.
absl::StatusOr<std::vector<node::Certificate>> ReadCertificates(const std::string& path);
// None if the file is missing.
absl::StatusOr<std::vector<node::RevocationList>> ReadRevocationLists(const std::string& path);

// Of certificates or of revocation lists.
template <typename Item>
std::string JoinPem(const std::vector<Item>& items) {
  std::string pem;
  for (const Item& item : items) pem += item.ToPem();
  return pem;
}

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CERT_PEM_FILES_H_
