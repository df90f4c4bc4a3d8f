#include "cli/cert_command.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "CLI/App.hpp"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/terminal/json.h"
#include "cli/terminal/output_file.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"
#include "node/tls/certificate.h"
#include "node/tls/credentials.h"
#include "node/tls/identity.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kClusterDefault = "slipstream";
constexpr absl::Duration kAuthorityValidFor = absl::Hours(24 * 3650);
constexpr absl::Duration kValidFor = absl::Hours(24 * 365);
constexpr absl::Duration kValidForMax = absl::Hours(24 * 36500);
// By these every node knows itself, so that `slipctl` on its host needs no other name.
constexpr std::array<absl::string_view, 3> kOwnHosts = {"localhost", "127.0.0.1", "::1"};

absl::Status CheckName(absl::string_view what, const std::string& name) {
  if (node::IsIdentityPart(name)) return absl::OkStatus();
  return UsageError(absl::StrCat(Quote(name), " is no name for a ", what, ": 1 to ",
                                 node::kIdentityPartBytesMax,
                                 " letters, digits, dots, dashes and underscores"));
}

Json CertificateJson(const node::Certificate& certificate, const std::string& path) {
  Json json;
  json["path"] = path;
  if (const auto identity = certificate.identity(); identity.ok()) {
    json["cluster"] = identity->cluster;
    json["role"] = std::string(node::RoleName(identity->role));
    json["name"] = identity->name;
  }
  json["hosts"] = certificate.hosts();
  json["subject"] = certificate.subject();
  json["issuer"] = certificate.issuer();
  json["serial"] = certificate.serial();
  json["expires_at_ms"] = absl::ToUnixMillis(certificate.expires_at());
  return json;
}

// "reader bob of the cluster shop", or what an authority is called.
std::string Whose(const node::Certificate& certificate) {
  const absl::StatusOr<node::Identity> identity = certificate.identity();
  return identity.ok() ? node::InWords(*identity) : certificate.subject();
}

}  // namespace

absl::Status CertCommand::CheckFlags() const {
  struct Flag {
    absl::string_view name;
    const std::string& value;
    absl::string_view needed_by;  // Actions, with blanks around them.
    absl::string_view taken_by;
  };
  const Flag flags[] = {
      {"--ca-dir", authority_path_, " init node client revoke ", " init node client revoke "},
      {"--out", out_path_, " node client ", " node client "},
      {"--host", hosts_, " node ", " node "},
      {"--role", role_, " client ", " client "},
      {"--cluster-name", cluster_name_, "", " init "},
      {"--valid-for", valid_for_, "", " init node client "},
  };
  const std::string action = absl::StrCat(" ", action_, " ");
  for (const Flag& flag : flags) {
    if (flag.value.empty() && absl::StrContains(flag.needed_by, action)) {
      return UsageError(absl::StrCat(action_, " needs ", flag.name));
    }
    if (!flag.value.empty() && !absl::StrContains(flag.taken_by, action)) {
      return UsageError(absl::StrCat(flag.name, " does not go with ", action_));
    }
  }
  if (name_.empty() != (action_ == "init")) {
    return UsageError(name_.empty()
                          ? absl::StrCat(action_, " needs a ", action_ == "show" ? "path" : "name")
                          : "init takes no name; --cluster-name does");
  }
  return absl::OkStatus();
}

absl::StatusOr<absl::Duration> CertCommand::ValidFor(absl::Duration otherwise) const {
  if (valid_for_.empty()) return otherwise;
  const absl::StatusOr<absl::Duration> duration = base::ParseDuration(valid_for_);
  if (!duration.ok()) return UsageError(absl::StrCat("--valid-for: ", duration.status().message()));
  if (*duration > absl::ZeroDuration() && *duration <= kValidForMax) return duration;
  return UsageError("--valid-for: must be longer than 0 and at most 36500d");
}

absl::StatusOr<ExitCode> CertCommand::Init(Session& session) const {
  const std::string cluster(cluster_name_.empty() ? kClusterDefault : cluster_name_);
  SLIP_RETURN_IF_ERROR(CheckName("cluster", cluster));
  SLIP_ASSIGN_OR_RETURN(const absl::Duration valid_for, ValidFor(kAuthorityValidFor));
  SLIP_ASSIGN_OR_RETURN(
      const AuthorityDirectory made,
      AuthorityDirectory::Create(authority_path_, cluster, absl::Now(), valid_for));
  const node::Certificate& certificate = made.authority().certificate();
  if (session.format == OutputFormat::kJson) {
    Json json = CertificateJson(certificate, authority_path_);
    json["cluster"] = cluster;
    session.out << Line(json);
    return ExitCode::kOk;
  }
  session.out << "made " << authority_path_ << ", the authority of the cluster " << cluster
              << ", until " << certificate.LastDay() << "\n"
              << "Whoever has " << authority_path_
              << "/ca.key can let anybody in: keep it off the nodes.\n"
              << "next: slipctl cert node n1 --host HOST --ca-dir " << authority_path_
              << " --out n1\n";
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> CertCommand::MakeForNode(Session& session) const {
  node::CertificateRequest request{
      .identity = {.cluster = "", .role = node::Role::kPeer, .name = name_}};
  for (const absl::string_view part : absl::StrSplit(hosts_, ',')) {
    // As in --endpoint, an IPv6 address may stand in brackets.
    absl::string_view host = absl::StripAsciiWhitespace(part);
    if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
      host = host.substr(1, host.size() - 2);
    }
    request.hosts.emplace_back(host);
  }
  for (const absl::string_view host : kOwnHosts) {
    if (std::find(request.hosts.begin(), request.hosts.end(), host) == request.hosts.end()) {
      request.hosts.emplace_back(host);
    }
  }
  return Make(std::move(request),
              "on that host: slipstreamd --tls-dir DIR, where DIR is a copy of ", session);
}

absl::StatusOr<ExitCode> CertCommand::MakeForClient(Session& session) const {
  const absl::StatusOr<node::Role> role = node::ParseRole(role_);
  if (!role.ok() || *role == node::Role::kPeer) {
    return UsageError(absl::StrCat("--role: ", Quote(role_), " is not reader, writer or admin"));
  }
  return Make({.identity = {.cluster = "", .role = *role, .name = name_}},
              "slipctl status --tls-dir ", session);
}

absl::StatusOr<ExitCode> CertCommand::Make(node::CertificateRequest request,
                                           const std::string& next, Session& session) const {
  SLIP_RETURN_IF_ERROR(CheckName(action_, name_));
  SLIP_ASSIGN_OR_RETURN(request.valid_for, ValidFor(kValidFor));
  SLIP_ASSIGN_OR_RETURN(const AuthorityDirectory authority,
                        AuthorityDirectory::Open(authority_path_));
  request.identity.cluster = authority.authority().cluster();
  const auto path_of = [this](absl::string_view file) {
    return absl::StrCat(out_path_, "/", file);
  };
  std::error_code error;
  if (!replace_ && std::filesystem::exists(path_of(node::kCertificateFile), error)) {
    return absl::AlreadyExistsError(absl::StrCat(
        out_path_, " has a certificate already; --replace puts a new one in its place"));
  }
  SLIP_ASSIGN_OR_RETURN(const std::string revoked_pem, authority.RevokedPem());
  const absl::StatusOr<node::CertifiedKey> issued = authority.Issue(request, absl::Now());
  if (absl::IsInvalidArgument(issued.status())) {
    return UsageError(absl::StrCat("--host: ", issued.status().message()));
  }
  if (!issued.ok()) return issued.status();
  std::filesystem::create_directories(out_path_, error);
  if (error) {
    return absl::UnknownError(absl::StrCat("cannot make ", out_path_, ": ", error.message()));
  }
  // Whoever reads between the key and its certificate finds that they do not fit, and reads again.
  SLIP_RETURN_IF_ERROR(
      WriteFile(path_of(node::kAuthorityFile), authority.certificate_pem(), OnExisting::kReplace));
  if (!revoked_pem.empty()) {
    SLIP_RETURN_IF_ERROR(WriteFile(path_of(node::kRevokedFile), revoked_pem, OnExisting::kReplace));
  }
  SLIP_RETURN_IF_ERROR(
      WriteFile(path_of(node::kKeyFile), issued->key_pem, OnExisting::kReplace, Readers::kOwner));
  SLIP_RETURN_IF_ERROR(
      WriteFile(path_of(node::kCertificateFile), issued->certificate_pem, OnExisting::kReplace));
  SLIP_ASSIGN_OR_RETURN(const std::vector<node::Certificate> certificates,
                        node::Certificate::ReadAll(issued->certificate_pem));
  const node::Certificate& certificate = certificates.front();
  if (session.format == OutputFormat::kJson) {
    session.out << Line(CertificateJson(certificate, out_path_));
    return ExitCode::kOk;
  }
  session.out << "made " << out_path_ << ", the certificate of " << node::InWords(request.identity)
              << (request.hosts.empty() ? "" : " at ") << absl::StrJoin(request.hosts, ", ")
              << ", until " << certificate.LastDay() << "\nnext: " << next << out_path_ << "\n";
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> CertCommand::Revoke(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const AuthorityDirectory authority,
                        AuthorityDirectory::Open(authority_path_));
  SLIP_ASSIGN_OR_RETURN(const std::vector<node::Certificate> revoked,
                        authority.Revoke(name_, absl::Now()));
  const std::string list = absl::StrCat(authority_path_, "/", node::kRevokedFile);
  if (session.format == OutputFormat::kJson) {
    Json json;
    json["path"] = list;
    json["revoked"] = Json::array();
    for (const node::Certificate& certificate : revoked) {
      json["revoked"].push_back(CertificateJson(certificate, ""));
    }
    session.out << Line(json);
    return ExitCode::kOk;
  }
  for (const node::Certificate& certificate : revoked) {
    session.out << "revoked " << certificate.serial() << ", " << Whose(certificate) << "\n";
  }
  session.out << "next: copy " << list
              << " into the --tls-dir of every node; it counts there within seconds\n";
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> CertCommand::Show(Session& session) const {
  std::string path = name_;
  std::error_code ignored;
  absl::Status status;
  if (std::filesystem::is_directory(path, ignored)) {
    const bool is_authority = std::filesystem::exists(absl::StrCat(path, "/ca.key"), ignored);
    // What a node or a client would say of it.
    if (!is_authority) status = node::Credentials::Load(path, absl::Now()).status();
    absl::StrAppend(&path, "/", is_authority ? node::kAuthorityFile : node::kCertificateFile);
  }
  SLIP_ASSIGN_OR_RETURN(const std::string pem, node::ReadPemFile(path));
  const absl::StatusOr<std::vector<node::Certificate>> certificates =
      node::Certificate::ReadAll(pem);
  if (!certificates.ok()) {
    return absl::Status(certificates.status().code(),
                        absl::StrCat(path, ": ", certificates.status().message()));
  }
  if (session.format == OutputFormat::kJson) {
    Json json = CertificateJson(certificates->front(), path);
    if (!status.ok()) json["error"] = std::string(status.message());
    session.out << Line(json);
  } else {
    Table table({{""}, {""}});
    const node::Certificate& certificate = certificates->front();
    table.AddRow({"whose", Whose(certificate)});
    if (!certificate.hosts().empty()) {
      table.AddRow({"at", absl::StrJoin(certificate.hosts(), ", ")});
    }
    table.AddRow({"until", certificate.LastDay()});
    table.AddRow({"made by", certificate.issuer()});
    table.AddRow({"serial", certificate.serial()});
    session.out << table.Render();
  }
  return status.ok() ? absl::StatusOr<ExitCode>(ExitCode::kOk) : status;
}

absl::StatusOr<ExitCode> CertCommand::Run(Session& session) const {
  constexpr std::array kActions = {"init", "node", "client", "revoke", "show"};
  if (std::find(kActions.begin(), kActions.end(), action_) == kActions.end()) {
    return UsageError(absl::StrCat(Quote(action_), " is not init, node, client, revoke or show"));
  }
  SLIP_RETURN_IF_ERROR(CheckFlags());
  if (action_ == "init") return Init(session);
  if (action_ == "node") return MakeForNode(session);
  if (action_ == "client") return MakeForClient(session);
  if (action_ == "revoke") return Revoke(session);
  return Show(session);
}

void CertCommand::Register(CommandLine& line) {
  CLI::App& cert = line.Add(
      {.name = "cert",
       .help =
           {.group = "Certificates",
            .summary = "Make the certificates of nodes and clients, for --tls-dir",
            .details =
                "init     makes an authority in --ca-dir: whom a cluster believes. Once for a "
                "cluster,\n"
                "         on a machine that is none of its nodes.\n"
                "node     makes the directory --out for the node NAME at --host.\n"
                "client   makes the directory --out for the client NAME. A reader reads, a "
                "writer\n"
                "         writes too, an admin also saves snapshots.\n"
                "revoke   revokes all certificates of NAME, or the one with that serial number. "
                "Copy the\n"
                "         list it names to every node.\n"
                "show     tells whose certificate is in a directory or file, and whether it "
                "counts.",
            .examples = {"slipctl cert init --ca-dir ca",
                         "slipctl cert node n1 --host n1.example,10.0.0.1 --ca-dir ca --out n1",
                         "slipctl cert client app --role writer --ca-dir ca --out app",
                         "slipctl cert show app", "slipctl cert revoke app --ca-dir ca"}}},
      [this](Session& session) { return Run(session); });
  cert.add_option("ACTION", action_, "init, node, client, revoke or show")->required();
  cert.add_option("NAME", name_, "Whose certificate; for show, a path");
  const auto add = [&cert](const char* flag, std::string& value, const char* type,
                           const char* help) {
    cert.add_option(flag, value, help)->type_name(type)->check(base::WhyNoValue);
  };
  add("--ca-dir", authority_path_, "DIR", "Where the authority is");
  add("--out", out_path_, "DIR", "Where to put what a node or client needs");
  add("--host", hosts_, "HOST,...",
      "Every name and address by which --peers and clients\nreach the node");
  add("--role", role_, "ROLE", "reader, writer or admin");
  add("--cluster-name", cluster_name_, "NAME", "Of the new authority (default slipstream)");
  add("--valid-for", valid_for_, "DURATION",
      "How long it counts (default 365d; an authority: 3650d)");
  cert.add_flag("--replace", replace_, "Put it in the place of one that is in --out");
}

}  // namespace slipstream::cli
