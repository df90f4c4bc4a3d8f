// cert: makes the certificates with which nodes and clients know each other.
#ifndef SLIPSTREAM_CLI_CERT_COMMAND_H_
#define SLIPSTREAM_CLI_CERT_COMMAND_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/mirror/prefix_flags.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"
#include "node/tls/authority.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class CertCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  absl::StatusOr<ExitCode> Run(Session& session) const;
  absl::StatusOr<ExitCode> Init(Session& session) const;
  absl::StatusOr<ExitCode> MakeForNode(Session& session) const;
  absl::StatusOr<ExitCode> MakeForClient(Session& session) const;
  absl::StatusOr<ExitCode> RenewAll(Session& session) const;
  // Makes the step of a replacement that `action_` names.
  absl::StatusOr<ExitCode> ReplaceAuthority(Session& session) const;
  absl::StatusOr<ExitCode> Revoke(Session& session) const;
  absl::StatusOr<ExitCode> Show(Session& session) const;

  void AddGrantFlags(CLI::App& cert);
  absl::StatusOr<std::vector<node::Grant>> ParseGrants() const;
  // Refuses the flags that `action_` does not take, and asks for those that it needs.
  absl::Status CheckFlags() const;
  absl::Status CheckArguments() const;
  absl::StatusOr<absl::Duration> ValidFor(absl::Duration otherwise) const;
  // Makes a certificate and the directory --out for it, and tells of it; `next` is what to do then.
  absl::StatusOr<ExitCode> Make(node::CertificateRequest request, const std::string& next,
                                Session& session) const;

  std::string action_;
  std::vector<std::string> arguments_;  // A name, a serial number, or paths.
  std::string authority_path_;
  std::string out_path_;
  std::string hosts_;
  std::string role_;
  std::vector<std::string> read_prefixes_;
  std::vector<std::string> write_prefixes_;
  PrefixFlags mirrored_;
  std::string cluster_name_;
  std::string valid_for_;
  bool replace_ = false;
  bool publish_ = false;
  bool force_ = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CERT_COMMAND_H_
