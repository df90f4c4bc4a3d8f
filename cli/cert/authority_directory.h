// AuthorityDirectory: what --ca-dir names, where a cluster's certificates are made and revoked:
//
//   ca.crt               the authority's certificate, which all may have; while it is being
//                        replaced, its successor's follows
//   ca.key               their keys, which nobody else may have; the first one signs
//   revoked.crl          a list of what each has revoked; missing: nothing yet
//   dropped.crt          the authorities that were replaced; missing: none yet
//   issued/SERIAL.crt    each certificate that was made here
#ifndef SLIPSTREAM_CLI_CERT_AUTHORITY_DIRECTORY_H_
#define SLIPSTREAM_CLI_CERT_AUTHORITY_DIRECTORY_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "node/tls/authority.h"
#include "node/tls/certificate.h"
#include "node/tls/revocation_list.h"

namespace slipstream::cli {

// Errors name the file. Not thread-safe.
class AuthorityDirectory {
 public:
  // How far the replacement of the authority has got.
  enum class Stage {
    kAlone,     // None is under way.
    kAdded,     // There is a new authority, and the old one signs.
    kSwitched,  // The new one signs.
  };

  // Makes `path` and a new authority in it. ALREADY_EXISTS if there is one.
  static absl::StatusOr<AuthorityDirectory> Create(const std::string& path,
                                                   absl::string_view cluster, absl::Time now,
                                                   absl::Duration valid_for);
  static absl::StatusOr<AuthorityDirectory> Open(const std::string& path);

  const std::string& path() const { return path_; }
  // The one that signs.
  const node::Authority& authority() const { return authorities_.front(); }
  // The one that was made last.
  const node::Certificate& newest() const;
  Stage stage() const;
  // Whether a crash in Save has left a key without its authority. The next Save deletes it.
  bool has_spare_key() const { return has_spare_key_; }

  // What ca.crt and revoked.crl hold.
  std::string BelievedPem() const;
  std::string RevokedPem() const;
  // Whether `authority` is believed here, or was until it was replaced.
  bool Knows(const node::Certificate& authority) const;

  // Makes a certificate, and keeps a copy.
  absl::StatusOr<node::CertifiedKey> Issue(const node::CertificateRequest& request,
                                           absl::Time now) const;
  // Makes another for the key and the identity of `earlier`, and keeps a copy.
  absl::StatusOr<node::Certificate> Renew(const node::Certificate& earlier,
                                          absl::Duration valid_for, absl::Time now) const;
  // Returns the endorsement of the newest authority by the one that it replaces. There are two.
  std::string EndorseNewest() const;

  // FAILED_PRECONDITION unless an authority that is here made `certificate`, and has not revoked
  // it.
  absl::Status CheckInForce(const node::Certificate& certificate) const;
  // Returns the certificates that are in force and have not ended. With a `name` it may leave out
  // those of others, and is much faster.
  absl::StatusOr<std::vector<node::Certificate>> Living(absl::Time now,
                                                        absl::string_view name = "") const;

  // Revokes the certificate with the serial number `whose` and all others for its key, or all that
  // `whose` has, and returns them. NOT_FOUND if there are none.
  absl::StatusOr<std::vector<node::Certificate>> Revoke(absl::string_view whose, absl::Time now);

  // Each leads from one stage to the next, and changes no file before Save.
  absl::Status AddAuthority(absl::Time now, absl::Duration valid_for);
  void SwitchAuthority();
  absl::Status DropAuthority(absl::Time now);
  // A crash leaves the stage before or the stage after.
  absl::Status Save() const;

 private:
  explicit AuthorityDirectory(std::string path) : path_(std::move(path)) {}

  // Stores a new certificate before anybody has it, so that it can be revoked.
  absl::StatusOr<node::Certificate> Keep(const std::string& pem) const;
  // Returns every certificate that was made here. `name` as for Living.
  absl::StatusOr<std::vector<node::Certificate>> Issued(absl::string_view name = "") const;
  // Adds `certificates` to the list of `authority`, which need not have one yet.
  absl::Status AddToList(const node::Authority& authority,
                         const std::vector<node::Certificate>& certificates, absl::Time now);

  std::string path_;
  std::vector<node::Certificate> believed_;   // The older of two authorities first.
  std::vector<node::Authority> authorities_;  // Those of them whose key is here: one or two.
  std::vector<node::RevocationList> lists_;
  std::vector<node::Certificate> dropped_;
  bool has_spare_key_ = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CERT_AUTHORITY_DIRECTORY_H_
