#include "cli/cert/authority_directory.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "cli/cert/pem_files.h"
#include "cli/terminal/output_file.h"
#include "cli/terminal/text.h"
#include "node/tls/credentials.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kKeysFile = "ca.key";
constexpr absl::string_view kDroppedFile = "dropped.crt";
constexpr absl::string_view kIssuedFolder = "issued";

bool Contains(const std::vector<node::Certificate>& certificates, const node::Certificate& one) {
  return std::find(certificates.begin(), certificates.end(), one) != certificates.end();
}

// Looks at the bytes alone. To parse the certificates of a thousand edges takes most of a second.
bool SurelyLacks(const std::filesystem::path& certificate, absl::string_view name) {
  const std::string pem = node::ReadPemFile(certificate).value_or("");
  const std::vector<absl::string_view> parts = absl::StrSplit(pem, "-----");
  std::string der;
  return parts.size() == 5 && absl::Base64Unescape(parts[2], &der) && !absl::StrContains(der, name);
}

}  // namespace

absl::StatusOr<AuthorityDirectory> AuthorityDirectory::Create(const std::string& path,
                                                              absl::string_view cluster,
                                                              absl::Time now,
                                                              absl::Duration valid_for) {
  SLIP_RETURN_IF_ERROR(MakeFolder(PathIn(path, kIssuedFolder)));
  const node::CertifiedKey own = node::Authority::Create(cluster, now, valid_for);
  // The key first: an authority without one could not be made anew.
  SLIP_RETURN_IF_ERROR(
      WriteFile(PathIn(path, kKeysFile), own.key_pem, OnExisting::kRefuse, Readers::kOwner));
  SLIP_RETURN_IF_ERROR(
      WriteFile(PathIn(path, node::kAuthorityFile), own.certificate_pem, OnExisting::kRefuse));
  return Open(path);
}

absl::StatusOr<AuthorityDirectory> AuthorityDirectory::Open(const std::string& path) {
  AuthorityDirectory directory(path);
  auto believed = ReadCertificates(PathIn(path, node::kAuthorityFile));
  if (absl::IsNotFound(believed.status())) {
    return absl::FailedPreconditionError(absl::StrCat(believed.status().message(),
                                                      "\nhint: slipctl cert init --ca-dir ", path,
                                                      " makes an authority"));
  }
  SLIP_ASSIGN_OR_RETURN(directory.believed_, std::move(believed));
  SLIP_ASSIGN_OR_RETURN(const std::string keys_pem, node::ReadPemFile(PathIn(path, kKeysFile)));
  auto authorities =
      node::Authority::ReadAll({.certificate_pem = directory.BelievedPem(), .key_pem = keys_pem});
  SLIP_RETURN_IF_ERROR(OfPath(path, authorities.status()));
  directory.authorities_ = *std::move(authorities);
  const std::vector<absl::string_view> parts = absl::StrSplit(keys_pem, "PRIVATE KEY-----");
  directory.has_spare_key_ = parts.size() / 2 > directory.authorities_.size();
  if (directory.authorities_.size() > 2) {
    return OfPath(path, absl::InvalidArgumentError("it holds more than two authorities"));
  }
  if (auto dropped = ReadCertificates(PathIn(path, kDroppedFile));
      !absl::IsNotFound(dropped.status())) {
    SLIP_ASSIGN_OR_RETURN(directory.dropped_, std::move(dropped));
  }
  SLIP_ASSIGN_OR_RETURN(directory.lists_, ReadRevocationLists(PathIn(path, node::kRevokedFile)));
  // A crash in Save may have left the list of a dropped authority.
  for (const node::Certificate& dropped : directory.dropped_) {
    if (Contains(directory.believed_, dropped)) continue;
    std::erase_if(directory.lists_, [&dropped](const auto& list) { return list.IsOf(dropped); });
  }
  return directory;
}

const node::Certificate& AuthorityDirectory::newest() const {
  return (stage() == Stage::kAdded ? authorities_.back() : authority()).certificate();
}

AuthorityDirectory::Stage AuthorityDirectory::stage() const {
  if (authorities_.size() == 1) return Stage::kAlone;
  const auto place_of = [this](const node::Authority& one) {
    return std::find(believed_.begin(), believed_.end(), one.certificate());
  };
  return place_of(authority()) < place_of(authorities_.back()) ? Stage::kAdded : Stage::kSwitched;
}

std::string AuthorityDirectory::BelievedPem() const { return JoinPem(believed_); }

std::string AuthorityDirectory::RevokedPem() const { return JoinPem(lists_); }

bool AuthorityDirectory::Knows(const node::Certificate& authority) const {
  return Contains(believed_, authority) || Contains(dropped_, authority);
}

absl::StatusOr<node::CertifiedKey> AuthorityDirectory::Issue(
    const node::CertificateRequest& request, absl::Time now) const {
  SLIP_ASSIGN_OR_RETURN(node::CertifiedKey issued, authority().Issue(request, now));
  SLIP_RETURN_IF_ERROR(Keep(issued.certificate_pem).status());
  return issued;
}

absl::StatusOr<node::Certificate> AuthorityDirectory::Renew(const node::Certificate& earlier,
                                                            absl::Duration valid_for,
                                                            absl::Time now) const {
  SLIP_ASSIGN_OR_RETURN(const std::string pem, authority().Renew(earlier, valid_for, now));
  return Keep(pem);
}

std::string AuthorityDirectory::EndorseNewest() const {
  SLIP_CHECK(stage() != Stage::kAlone);
  return (stage() == Stage::kAdded ? authority() : authorities_.back()).Endorse(newest());
}

absl::StatusOr<node::Certificate> AuthorityDirectory::Keep(const std::string& pem) const {
  SLIP_ASSIGN_OR_RETURN(std::vector<node::Certificate> certificates,
                        node::Certificate::ReadAll(pem));
  const std::string folder = PathIn(path_, kIssuedFolder);
  SLIP_RETURN_IF_ERROR(MakeFolder(folder));
  SLIP_RETURN_IF_ERROR(
      WriteFile(PathIn(folder, certificates.front().serial() + ".crt"), pem, OnExisting::kRefuse));
  return std::move(certificates.front());
}

absl::Status AuthorityDirectory::CheckInForce(const node::Certificate& certificate) const {
  for (const node::Authority& maker : authorities_) {
    if (!certificate.IsMadeBy(maker.certificate())) continue;
    const auto revokes = [&](const node::RevocationList& list) {
      return list.Has(certificate) && list.IsOf(maker.certificate());
    };
    if (std::none_of(lists_.begin(), lists_.end(), revokes)) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("its certificate ", certificate.serial(), " was revoked"));
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "its certificate was made by ", certificate.IssuerInWords(), ", which is not in ", path_));
}

absl::StatusOr<std::vector<node::Certificate>> AuthorityDirectory::Living(
    absl::Time now, absl::string_view name) const {
  SLIP_ASSIGN_OR_RETURN(std::vector<node::Certificate> issued, Issued(name));
  std::erase_if(issued, [&](const node::Certificate& certificate) {
    return now >= certificate.expires_at() || !CheckInForce(certificate).ok();
  });
  return issued;
}

absl::StatusOr<std::vector<node::Certificate>> AuthorityDirectory::Issued(
    absl::string_view name) const {
  const std::string folder = PathIn(path_, kIssuedFolder);
  std::vector<node::Certificate> issued;
  std::error_code error;
  std::filesystem::directory_iterator entry(folder, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    if (entry->path().extension() != ".crt" || SurelyLacks(entry->path(), name)) continue;
    SLIP_ASSIGN_OR_RETURN(std::vector<node::Certificate> certificates,
                          ReadCertificates(entry->path().string()));
    issued.push_back(std::move(certificates.front()));
  }
  if (!error) return issued;
  return absl::UnknownError(absl::StrCat("cannot read ", folder, ": ", error.message()));
}

absl::StatusOr<std::vector<node::Certificate>> AuthorityDirectory::Revoke(absl::string_view whose,
                                                                          absl::Time now) {
  std::vector<node::Certificate> revoked;
  std::string key_id;
  for (const node::Authority& maker : authorities_) {
    SLIP_ASSIGN_OR_RETURN(std::vector<node::Certificate> found, Issued());
    const auto numbered = std::find_if(
        found.begin(), found.end(), [whose](const auto& each) { return each.serial() == whose; });
    if (numbered != found.end()) key_id = numbered->key_id();
    std::erase_if(found, [&](const node::Certificate& certificate) {
      const absl::StatusOr<node::Identity> identity = certificate.identity();
      const bool is_meant = (!key_id.empty() && certificate.key_id() == key_id) ||
                            (identity.ok() && identity->name == whose);
      return !is_meant || !certificate.IsMadeBy(maker.certificate());
    });
    if (found.empty()) continue;
    SLIP_RETURN_IF_ERROR(AddToList(maker, found, now));
    for (node::Certificate& certificate : found) revoked.push_back(std::move(certificate));
  }
  if (revoked.empty()) {
    return absl::NotFoundError(absl::StrCat(path_, " has made no certificate for ", Quote(whose)));
  }
  SLIP_RETURN_IF_ERROR(
      WriteFile(PathIn(path_, node::kRevokedFile), RevokedPem(), OnExisting::kReplace));
  return revoked;
}

absl::Status AuthorityDirectory::AddToList(const node::Authority& authority,
                                           const std::vector<node::Certificate>& certificates,
                                           absl::Time now) {
  const auto own = std::find_if(lists_.begin(), lists_.end(), [&authority](const auto& list) {
    return list.IsOf(authority.certificate());
  });
  const bool is_first = own == lists_.end();
  // Nodes refuse a list that is older than the one they have, and a clock may have been set back.
  SLIP_ASSIGN_OR_RETURN(const std::string pem,
                        authority.Revoke(is_first ? "" : own->ToPem(), certificates,
                                         is_first ? now : std::max(now, own->made_at())));
  SLIP_ASSIGN_OR_RETURN(std::vector<node::RevocationList> next, node::RevocationList::ReadAll(pem));
  if (!is_first) lists_.erase(own);
  lists_.push_back(std::move(next.front()));
  return absl::OkStatus();
}

absl::Status AuthorityDirectory::AddAuthority(absl::Time now, absl::Duration valid_for) {
  SLIP_CHECK(stage() == Stage::kAlone);
  const std::string cluster = authority().cluster();
  if (!node::IsIdentityPart(cluster)) {
    return absl::FailedPreconditionError(absl::StrCat(path_, ": the authority's name ",
                                                      Quote(cluster), " is not that of a cluster"));
  }
  const node::CertifiedKey made = node::Authority::Create(cluster, now, valid_for);
  SLIP_ASSIGN_OR_RETURN(auto certificates, node::Certificate::ReadAll(made.certificate_pem));
  SLIP_ASSIGN_OR_RETURN(auto authorities, node::Authority::ReadAll(made));
  believed_.push_back(std::move(certificates.front()));
  authorities_.push_back(std::move(authorities.front()));
  return absl::OkStatus();
}

void AuthorityDirectory::SwitchAuthority() {
  SLIP_CHECK(stage() == Stage::kAdded);
  std::swap(authorities_.front(), authorities_.back());
}

absl::Status AuthorityDirectory::DropAuthority(absl::Time now) {
  SLIP_CHECK(stage() == Stage::kSwitched);
  const node::Certificate& old = authorities_.back().certificate();
  std::erase_if(lists_, [&old](const node::RevocationList& list) { return list.IsOf(old); });
  const auto place = std::find(believed_.begin(), believed_.end(), old);
  dropped_.push_back(std::move(*place));
  believed_.erase(place);
  authorities_.pop_back();
  // Even a list of nothing: a copy of a directory must overwrite the old authority's.
  return AddToList(authority(), {}, now);
}

absl::Status AuthorityDirectory::Save() const {
  const auto write = [this](absl::string_view file, const std::string& pem, Readers readers) {
    if (pem.empty()) return absl::OkStatus();
    return WriteFile(PathIn(path_, file), pem, OnExisting::kReplace, readers);
  };
  std::string keys_pem;
  for (const node::Authority& one : authorities_) keys_pem += one.KeyPem();
  // A key without its certificate is passed over, so it comes first and goes last.
  const bool is_alone = stage() == Stage::kAlone;
  if (!is_alone) SLIP_RETURN_IF_ERROR(write(kKeysFile, keys_pem, Readers::kOwner));
  SLIP_RETURN_IF_ERROR(write(kDroppedFile, JoinPem(dropped_), Readers::kAll));
  SLIP_RETURN_IF_ERROR(write(node::kAuthorityFile, BelievedPem(), Readers::kAll));
  SLIP_RETURN_IF_ERROR(write(node::kRevokedFile, RevokedPem(), Readers::kAll));
  return is_alone ? write(kKeysFile, keys_pem, Readers::kOwner) : absl::OkStatus();
}

}  // namespace slipstream::cli
