#include "cli/cert/pem_files.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "node/tls/credentials.h"

namespace slipstream::cli {

std::string PathIn(const std::string& directory, absl::string_view file) {
  return absl::StrCat(directory, "/", file);
}

absl::Status MakeFolder(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (!error) return absl::OkStatus();
  return absl::UnknownError(absl::StrCat("cannot make ", path, ": ", error.message()));
}

absl::Status OfPath(const std::string& path, const absl::Status& status) {
  return absl::Status(status.code(), absl::StrCat(path, ": ", status.message()));
}

absl::StatusOr<std::vector<node::Certificate>> ReadCertificates(const std::string& path) {
  SLIP_ASSIGN_OR_RETURN(const std::string pem, node::ReadPemFile(path));
  absl::StatusOr<std::vector<node::Certificate>> certificates = node::Certificate::ReadAll(pem);
  SLIP_RETURN_IF_ERROR(OfPath(path, certificates.status()));
  return certificates;
}

absl::StatusOr<std::vector<node::RevocationList>> ReadRevocationLists(const std::string& path) {
  const absl::StatusOr<std::string> pem = node::ReadPemFile(path);
  if (absl::IsNotFound(pem.status())) return std::vector<node::RevocationList>();
  SLIP_RETURN_IF_ERROR(pem.status());
  absl::StatusOr<std::vector<node::RevocationList>> lists = node::RevocationList::ReadAll(*pem);
  SLIP_RETURN_IF_ERROR(OfPath(path, lists.status()));
  return lists;
}

}  // namespace slipstream::cli
