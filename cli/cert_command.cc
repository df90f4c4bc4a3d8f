#include "cli/cert_command.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "CLI/App.hpp"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/authority_replacement.h"
#include "cli/cert/authority_directory.h"
#include "cli/cert/grant_warnings.h"
#include "cli/cert/pem_files.h"
#include "cli/cert/tls_directory.h"
#include "cli/mirror/renewals.h"
#include "cli/sessions/session_records.h"
#include "cli/terminal/json.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"
#include "node/tls/certificate.h"
#include "node/tls/credentials.h"
#include "node/tls/handed_over.h"
#include "node/tls/host_name.h"
#include "node/tls/identity.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kClusterDefault = "slipstream";
constexpr absl::Duration kAuthorityValidFor = absl::Hours(24 * 3650);
constexpr absl::Duration kValidFor = absl::Hours(24 * 365);
constexpr absl::Duration kValidForMax = absl::Hours(24 * 36500);
// By these every node knows itself, so that `slipctl` on its host needs no other name.
constexpr std::array<absl::string_view, 3> kOwnHosts = {"localhost", "127.0.0.1", "::1"};

constexpr absl::string_view kActionsInWords =
    "init, node, client, renew, revoke, show, add-authority, switch-authority or drop-authority";
// Sets of actions, each with blanks around it.
constexpr absl::string_view kActions =
    " init node client renew revoke show add-authority switch-authority drop-authority ";
constexpr absl::string_view kOfAuthority =
    " init node client renew revoke add-authority switch-authority drop-authority ";
constexpr absl::string_view kOfDirectories =
    " renew add-authority switch-authority drop-authority ";

bool IsAmong(absl::string_view action, absl::string_view actions) {
  return !absl::StrContains(action, ' ') &&
         absl::StrContains(actions, absl::StrCat(" ", action, " "));
}

absl::Status CheckName(absl::string_view what, const std::string& name) {
  if (node::IsIdentityPart(name)) return absl::OkStatus();
  return UsageError(absl::StrCat(Quote(name), " is not a valid name for a ", what, ": 1 to ",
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
    for (const node::Grant& grant : identity->grants.list()) {
      Json& added = json["grants"].emplace_back();
      added["access"] = std::string(node::VerbOf(grant.access));
      AddKey(grant.prefix, added, "prefix");
    }
  }
  json["hosts"] = certificate.hosts();
  json["subject"] = certificate.subject();
  json["issuer"] = certificate.issuer();
  json["made_by"] = certificate.IssuerInWords();
  json["serial"] = certificate.serial();
  json["expires_at_ms"] = absl::ToUnixMillis(certificate.expires_at());
  return json;
}

// "reader bob of the cluster shop", or what an authority is called.
std::string Whose(const node::Certificate& certificate) {
  const absl::StatusOr<node::Identity> identity = certificate.identity();
  return identity.ok() ? node::InWords(*identity) : certificate.SubjectInWords();
}

// Tells of a certificate that `authority` has just made.
void PrintMade(const Holder& holder, const AuthorityDirectory& authority, Session& session) {
  const std::vector<std::string> hosts = holder.certificate.hosts();
  const bool is_cut_short =
      holder.certificate.expires_at() == authority.authority().certificate().expires_at();
  session.out << "made " << holder.path << ", the certificate of " << node::InWords(holder.identity)
              << (hosts.empty() ? "" : " at ") << absl::StrJoin(hosts, ", ") << ", until "
              << holder.certificate.LastDay() << (is_cut_short ? ", when the authority ends" : "")
              << "\n";
  const node::Grants& grants = holder.identity.grants;
  if (grants.is_limited()) session.out << "It may only " << grants.InWords() << ".\n";
}

Json HoldersJson(const std::vector<Holder>& holders, const AuthorityDirectory& authority) {
  Json json;
  json["authority"] = authority.newest().SubjectInWords();
  json["directories"] = Json::array();
  for (const Holder& holder : holders) {
    json["directories"].push_back(CertificateJson(holder.certificate, holder.path));
  }
  return json;
}

// What `show` finds at a path.
struct Shown {
  std::string path;  // Of the file with the certificate.
  std::vector<node::Certificate> certificates;
  std::vector<std::string> authorities;  // That a directory believes.
  std::string sooner_end;                // Of an authority above the certificate.
  std::string warning;
  absl::Status error;  // What a node or a client would refuse the directory with.
};

void AddDirectory(const std::string& directory, Shown& shown) {
  std::error_code ignored;
  const bool is_authority = std::filesystem::exists(PathIn(directory, "ca.key"), ignored);
  shown.path = PathIn(directory, is_authority ? node::kAuthorityFile : node::kCertificateFile);
  absl::StatusOr<node::CredentialFiles> files = node::ReadCredentialFiles(directory);
  if (files.ok() &&
      !node::ApplyHandedOver({node::ReadHandedOver(directory)}, *files).certificate_pem.empty())
    shown.path = PathIn(directory, node::kRenewedCertificateFile);
  // If they cannot be read, one of the errors below says so.
  if (const auto believed = files.ok() ? node::Certificate::ReadAll(files->authorities_pem)
                                       : ReadCertificates(PathIn(directory, node::kAuthorityFile));
      believed.ok()) {
    for (const node::Certificate& one : *believed)
      shown.authorities.push_back(one.SubjectInWords());
  }
  if (is_authority) return;
  shown.error = files.status();
  if (!files.ok()) return;
  const auto credentials = node::Credentials::Check(directory, *std::move(files), absl::Now());
  shown.error = credentials.status();
  if (!credentials.ok()) return;
  shown.warning = (*credentials)->stray_list();
  const node::Certificate& first = (*credentials)->first_to_end();
  if (first.expires_at() < (*credentials)->certificate().expires_at()) {
    shown.sooner_end = absl::StrCat(first.LastDay(), ", when ", first.SubjectInWords(), " ends");
  }
}

void Print(const Shown& shown, Session& session) {
  const node::Certificate& certificate = shown.certificates.front();
  if (session.format == OutputFormat::kJson) {
    Json json = CertificateJson(certificate, shown.path);
    json["authorities"] = shown.authorities;
    if (!shown.sooner_end.empty()) json["sooner_end"] = shown.sooner_end;
    if (!shown.warning.empty()) json["warning"] = shown.warning;
    if (!shown.error.ok()) json["error"] = std::string(shown.error.message());
    session.out << Line(json);
    return;
  }
  Table table({{""}, {""}});
  table.AddRow({"whose", Whose(certificate)});
  if (const auto identity = certificate.identity(); identity.ok()) {
    for (const node::Grant& grant : identity->grants.list()) {
      table.AddRow({absl::StrCat("may ", node::VerbOf(grant.access)), Escape(grant.prefix)});
    }
  }
  if (!certificate.hosts().empty()) table.AddRow({"at", absl::StrJoin(certificate.hosts(), ", ")});
  table.AddRow({"until", shown.sooner_end.empty() ? certificate.LastDay() : shown.sooner_end});
  table.AddRow({"made by", certificate.IssuerInWords()});
  table.AddRow({"serial", certificate.serial()});
  for (const std::string& authority : shown.authorities) table.AddRow({"trusts", authority});
  if (!shown.warning.empty()) table.AddRow({"warning", shown.warning});
  session.out << table.Render();
}

}  // namespace

absl::Status CertCommand::CheckFlags() const {
  struct Flag {
    absl::string_view name;
    bool is_given;
    absl::string_view needed_by;
    absl::string_view taken_by;
  };
  const bool has_grants = !read_prefixes_.empty() || !write_prefixes_.empty() || !mirrored_.empty();
  const Flag flags[] = {
      {"--ca-dir", !authority_path_.empty(), kOfAuthority, kOfAuthority},
      {"--out", !out_path_.empty(), " node client ", " node client "},
      {"--host", !hosts_.empty(), " node ", " node "},
      {"--role", !role_.empty(), has_grants ? "" : " client ", " client "},
      {"--read", !read_prefixes_.empty(), "", " client "},
      {"--write", !write_prefixes_.empty(), "", " client "},
      {"--download or --upload", !mirrored_.empty(), "", " client "},
      {"--sessions", mirrored_.covers_sessions(), "", " client "},
      {"--cluster-name", !cluster_name_.empty(), "", " init "},
      {"--valid-for", !valid_for_.empty(), "",
       " init node client renew add-authority switch-authority "},
      {"--replace", replace_, "", " node client "},
      {"--publish", publish_, "", " renew "},
      {"--force", force_, "", " switch-authority drop-authority "},
  };
  for (const Flag& flag : flags) {
    if (!flag.is_given && IsAmong(action_, flag.needed_by)) {
      return UsageError(absl::StrCat(action_, " needs ", flag.name));
    }
    if (flag.is_given && !IsAmong(action_, flag.taken_by)) {
      return UsageError(absl::StrCat(flag.name, " does not go with ", action_));
    }
  }
  return absl::OkStatus();
}

absl::Status CertCommand::CheckArguments() const {
  if (action_ == "init") {
    if (arguments_.empty()) return absl::OkStatus();
    return UsageError("init takes no name; --cluster-name does");
  }
  if (publish_) return absl::OkStatus();
  const bool takes_many = IsAmong(action_, kOfDirectories);
  const absl::string_view what = takes_many ? "directory" : action_ == "show" ? "path" : "name";
  if (arguments_.empty() || std::count(arguments_.begin(), arguments_.end(), "") > 0) {
    return UsageError(absl::StrCat(action_, " needs a ", what));
  }
  if (takes_many || arguments_.size() == 1) return absl::OkStatus();
  return UsageError(absl::StrCat(action_, " takes one ", what));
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
      .identity = {.cluster = "", .role = node::Role::kPeer, .name = arguments_.front()}};
  for (const absl::string_view part : absl::StrSplit(hosts_, ',')) {
    const std::string host = node::PlainHost(absl::StripAsciiWhitespace(part));
    if (node::AddressBytesOf(host).empty() && !node::IsHostName(host)) {
      return UsageError(
          absl::StrCat("--host: ", Quote(part), " is neither the name nor the address of a host"));
    }
    request.hosts.push_back(host);
  }
  for (const absl::string_view host : kOwnHosts) {
    if (std::find(request.hosts.begin(), request.hosts.end(), host) == request.hosts.end()) {
      request.hosts.emplace_back(host);
    }
  }
  return Make(std::move(request),
              "on that host: slipstreamd --tls-dir DIR, where DIR is a copy of ", session);
}

absl::StatusOr<std::vector<node::Grant>> CertCommand::ParseGrants() const {
  std::vector<node::Grant> grants;
  for (const std::string& prefix : read_prefixes_) grants.push_back({node::Access::kRead, prefix});
  for (const std::string& prefix : write_prefixes_)
    grants.push_back({node::Access::kWrite, prefix});
  if (mirrored_.covers_sessions()) {
    if (grants.empty() && mirrored_.empty())
      return UsageError("--sessions goes with --read, --write, --download or --upload");
    for (const node::Grant& grant : std::exchange(grants, {})) {
      SLIP_RETURN_IF_ERROR(CheckSessionPrefix(grant.prefix));
      for (const SessionRecord record : kSessionRecords)
        grants.push_back({grant.access, RecordKeyOf(record, grant.prefix)});
    }
  }
  SLIP_ASSIGN_OR_RETURN(const std::vector<node::MirroredPrefix> mirrored, mirrored_.Parse());
  for (const node::MirroredPrefix& each : mirrored) {
    const node::Access access = each.uploads() ? node::Access::kWrite : node::Access::kRead;
    grants.push_back({access, each.prefix});
    grants.push_back({access, node::AnchorKeyOf(each.prefix)});
  }
  return grants;
}

absl::StatusOr<ExitCode> CertCommand::MakeForClient(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(std::vector<node::Grant> grants, ParseGrants());
  const auto writes = [](const node::Grant& grant) { return grant.access == node::Access::kWrite; };
  absl::StatusOr<node::Role> role = std::none_of(grants.begin(), grants.end(), writes)
                                        ? node::Role::kReader
                                        : node::Role::kWriter;
  if (!role_.empty()) role = node::ParseRole(role_);
  if (!role.ok() || *role == node::Role::kPeer) {
    return UsageError(absl::StrCat("--role: ", Quote(role_), " is not reader, writer or admin"));
  }
  node::Identity identity{.cluster = "", .role = *role, .name = arguments_.front()};
  if (!grants.empty()) {
    const absl::StatusOr<node::Grants> limited = node::Grants::Limit(*role, std::move(grants));
    if (!limited.ok()) return UsageError(limited.status().message());
    identity.grants = *limited;
  }
  if (mirrored_.empty()) return Make({.identity = identity}, "slipctl status --tls-dir ", session);
  SLIP_ASSIGN_OR_RETURN(const std::vector<node::MirroredPrefix> mirrored, mirrored_.Parse());
  const std::string flags = mirrored_.covers_sessions() ? EdgeFlagsFor(mirrored) + " " : "";
  return Make({.identity = identity},
              absl::StrCat("on the edge: slipstreamd ", flags,
                           "--hub-tls-dir DIR, where DIR is a copy of "),
              session);
}

absl::StatusOr<ExitCode> CertCommand::Make(node::CertificateRequest request,
                                           const std::string& next, Session& session) const {
  SLIP_RETURN_IF_ERROR(CheckName(action_, request.identity.name));
  SLIP_ASSIGN_OR_RETURN(request.valid_for, ValidFor(kValidFor));
  SLIP_ASSIGN_OR_RETURN(const AuthorityDirectory authority,
                        AuthorityDirectory::Open(authority_path_));
  request.identity.cluster = authority.authority().cluster();
  if (const auto read = node::ParseIdentity(ToUri(request.identity)); !read.ok()) {
    return UsageError(read.status().message());
  }
  std::error_code error;
  if (!replace_ && std::filesystem::exists(PathIn(out_path_, node::kCertificateFile), error)) {
    return absl::AlreadyExistsError(absl::StrCat(
        out_path_, " has a certificate already; --replace puts a new one in its place"));
  }
  SLIP_ASSIGN_OR_RETURN(const Holder made,
                        WriteCertificate(authority, request, out_path_, absl::Now()));
  if (made.identity.role != node::Role::kPeer) {
    WarnOfOpenPrefixes(made.identity, session.error);
    WarnOfWiderCertificates(made.identity, authority, absl::Now(), session.error);
  }
  if (session.format == OutputFormat::kJson) {
    session.out << Line(CertificateJson(made.certificate, out_path_));
    return ExitCode::kOk;
  }
  PrintMade(made, authority, session);
  session.out << "next: " << next << out_path_ << "\n";
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> CertCommand::RenewAll(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const absl::Duration valid_for, ValidFor(kValidFor));
  SLIP_ASSIGN_OR_RETURN(const AuthorityDirectory authority,
                        AuthorityDirectory::Open(authority_path_));
  if (publish_) return PublishRenewals(authority, arguments_, valid_for, session);
  SLIP_ASSIGN_OR_RETURN(std::vector<Holder> holders, ReadHolders(authority, arguments_));
  SLIP_RETURN_IF_ERROR(Renew(authority, valid_for, absl::Now(), holders));
  if (session.format == OutputFormat::kJson) {
    session.out << Line(HoldersJson(holders, authority));
    return ExitCode::kOk;
  }
  for (const Holder& holder : holders) PrintMade(holder, authority, session);
  session.out << "next: copy each directory to where it is used; a node needs no restart\n";
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> CertCommand::ReplaceAuthority(Session& session) const {
  const bool is_first = action_ == "add-authority";
  const bool is_last = action_ == "drop-authority";
  SLIP_ASSIGN_OR_RETURN(const absl::Duration valid_for,
                        ValidFor(is_first ? kAuthorityValidFor : kValidFor));
  SLIP_ASSIGN_OR_RETURN(AuthorityDirectory authority, AuthorityDirectory::Open(authority_path_));
  SLIP_ASSIGN_OR_RETURN(std::vector<Holder> holders, ReadHolders(authority, arguments_));
  AuthorityReplacement replacement(&authority, &holders, force_ ? nullptr : &session,
                                   &session.error);
  const absl::Time now = absl::Now();
  SLIP_RETURN_IF_ERROR(is_first  ? replacement.Add(now, valid_for)
                       : is_last ? replacement.Drop(now)
                                 : replacement.Switch(now, valid_for));
  if (session.format == OutputFormat::kJson) {
    session.out << Line(HoldersJson(holders, authority));
    return ExitCode::kOk;
  }
  const std::string paths = absl::StrJoin(arguments_, " ");
  const std::string newest = authority.newest().SubjectInWords();
  if (is_first) {
    session.out << "added the new authority " << newest << " to " << paths << "\n";
  } else if (is_last) {
    session.out << "dropped the old authority from " << paths << ", and deleted its key; " << newest
                << " stays\n";
  } else {
    for (const Holder& holder : holders) PrintMade(holder, authority, session);
  }
  session.out << "next: copy each directory to its node or client\n";
  if (is_last) return ExitCode::kOk;
  if (replacement.has_edges())
    session.out << "for the edges: slipctl cert renew --publish --ca-dir " << authority_path_
                << "\n";
  session.out << "then: slipctl cert " << (is_first ? "switch" : "drop") << "-authority " << paths
              << " --ca-dir " << authority_path_ << "\n";
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> CertCommand::Revoke(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(AuthorityDirectory authority, AuthorityDirectory::Open(authority_path_));
  SLIP_ASSIGN_OR_RETURN(const std::vector<node::Certificate> revoked,
                        authority.Revoke(arguments_.front(), absl::Now()));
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
              << " into the --tls-dir of every node, and of every client if a node is revoked; it "
                 "counts there within seconds\n";
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> CertCommand::Show(Session& session) const {
  Shown shown;
  shown.path = arguments_.front();
  std::error_code ignored;
  if (std::filesystem::is_directory(shown.path, ignored)) AddDirectory(arguments_.front(), shown);
  SLIP_ASSIGN_OR_RETURN(shown.certificates, ReadCertificates(shown.path));
  Print(shown, session);
  SLIP_RETURN_IF_ERROR(shown.error);
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> CertCommand::Run(Session& session) const {
  if (!IsAmong(action_, kActions)) {
    return UsageError(absl::StrCat(Quote(action_), " is not ", kActionsInWords));
  }
  SLIP_RETURN_IF_ERROR(CheckFlags());
  SLIP_RETURN_IF_ERROR(CheckArguments());
  if (action_ == "init") return Init(session);
  if (action_ == "node") return MakeForNode(session);
  if (action_ == "client") return MakeForClient(session);
  if (action_ == "renew") return RenewAll(session);
  if (action_ == "revoke") return Revoke(session);
  if (action_ == "show") return Show(session);
  return ReplaceAuthority(session);
}

void CertCommand::AddGrantFlags(CLI::App& cert) {
  const auto add_grant = [&cert](const char* flag, std::vector<std::string>& prefixes,
                                 const char* help) {
    // One by one: CLI11 reads "{}" as an empty list, which would leave the client unlimited.
    cert.add_option(flag)
        ->description(help)
        ->type_name("PREFIX")
        ->take_all()
        ->check(base::WhyNoValue)
        ->each([&prefixes](const std::string& prefix) { prefixes.push_back(prefix); });
  };
  add_grant("--read", read_prefixes_, "ACL: allow reads of this prefix; may be repeated");
  add_grant("--write", write_prefixes_,
            "ACL: allow reads and writes of this prefix; may be repeated");
  mirrored_.AddTo(cert);
}

void CertCommand::Register(CommandLine& line) {
  CLI::App& cert = line.Add(
      {.name = "cert",
       .help =
           {.group = "Certificates",
            .summary = "Manage the CA and the mTLS certificates for --tls-dir",
            .details =
                "init     creates the certificate authority (CA) in --ca-dir. Run it once per\n"
                "         cluster, on a machine that is not a node.\n"
                "node     creates the directory --out for the node NAME at --host.\n"
                "client   creates the directory --out for the client NAME. A reader reads, a\n"
                "         writer also writes, an admin also saves snapshots. --read and\n"
                "         --write limit it to prefixes; so do --download and --upload (edges).\n"
                "renew    reissues the certificates in the directories NAME...\n"
                "revoke   revokes all certificates of NAME, or the one with that serial\n"
                "         number. Copy the revocation list (CRL) to every node.\n"
                "show     shows the certificate in a directory or file, and its validity.\n"
                "add-authority, switch-authority, drop-authority\n"
                "         rotate the CA in three steps, without downtime. Name the directories\n"
                "         of all nodes and clients, and copy them out after each step. The\n"
                "         last two first check that the members have the previous step.",
            .examples =
                {"slipctl cert init --ca-dir ca",
                 "slipctl cert node n1 --host n1.example,10.0.0.1 --ca-dir ca --out n1",
                 "slipctl cert client app --role writer --ca-dir ca --out app",
                 "slipctl cert client s7 --read config/ --write shop/7/ --ca-dir ca --out s7",
                 "slipctl cert renew n1 app --ca-dir ca", "slipctl cert show app",
                 "slipctl cert revoke app --ca-dir ca"}}},
      [this](Session& session) { return Run(session); });
  // Completion takes its words from this list.
  cert.add_option("ACTION", action_,
                  "init, node, client, renew, revoke, show,\nadd-authority, switch-authority or "
                  "drop-authority")
      ->required();
  cert.add_option("NAME", arguments_, "Name of the node or client, or certificate directories");
  const auto add = [&cert](const char* flag, std::string& value, const char* type,
                           const char* help) {
    cert.add_option(flag, value, help)->type_name(type)->check(base::WhyNoValue);
  };
  add("--ca-dir", authority_path_, "DIR", "Directory of the certificate authority (CA)");
  add("--out", out_path_, "DIR", "Output directory for the node or client");
  add("--host", hosts_, "HOST,...",
      "All hostnames and IPs by which peers and clients\nreach the node (SANs)");
  add("--role", role_, "ROLE", "reader, writer or admin");
  AddGrantFlags(cert);
  add("--cluster-name", cluster_name_, "NAME", "Cluster name in the new CA (default slipstream)");
  add("--valid-for", valid_for_, "DURATION", "Validity period (default 365d; for a CA 3650d)");
  cert.add_flag("--replace", replace_, "Overwrite the certificate in --out");
  cert.add_flag("--publish", publish_,
                "With renew: distribute via the hub to all edges, or NAME...");
  cert.add_flag("--force", force_, "Switch or drop the CA without checking the members");
}

}  // namespace slipstream::cli
