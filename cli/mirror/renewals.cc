#include "cli/mirror/renewals.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "cli/mirror/offers.h"
#include "cli/report/fleet_report.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "node/mirror/state/anchor.h"

namespace slipstream::cli {
namespace {

using Certificates = std::vector<const node::Certificate*>;  // The newest first.
using ByName = std::map<std::string, Certificates>;

absl::StatusOr<ByName> FindEdgeCertificates(const std::vector<node::Certificate>& living,
                                            const std::vector<std::string>& names) {
  ByName edges;
  for (const node::Certificate& certificate : living) {
    const absl::StatusOr<node::Identity> identity = certificate.identity();
    if (!identity.ok() || !IsOfEdge(*identity)) continue;
    if (names.empty() || std::count(names.begin(), names.end(), identity->name) > 0)
      edges[identity->name].push_back(&certificate);
  }
  for (auto& [name, certificates] : edges) {
    std::sort(certificates.begin(), certificates.end(),
              [](const auto* a, const auto* b) { return a->begins_at() > b->begins_at(); });
  }
  for (const std::string& name : names) {
    if (!edges.contains(name))
      return absl::NotFoundError("the authority has no certificate in force of an edge " +
                                 Quote(name));
  }
  if (edges.empty())
    return absl::NotFoundError("the authority has no certificate in force of any edge");
  return edges;
}

// Returns one certificate for each key that is the newest, or in use with the newest grants. Other
// keys, and grants that were taken back, run out.
Certificates ChooseRenewed(const Certificates& certificates,
                           const std::set<std::string>& used_key_ids) {
  const node::Certificate& newest = *certificates.front();
  Certificates chosen;
  std::set<std::string> key_ids;
  for (const node::Certificate* const each : certificates) {
    const bool is_wanted =
        each->begins_at() == newest.begins_at() ||
        (used_key_ids.contains(each->key_id()) && *each->identity() == *newest.identity());
    if (is_wanted && key_ids.insert(each->key_id()).second) chosen.push_back(each);
  }
  return chosen;
}

// Whether an edge cannot come for a renewal, by what it was last seen with.
bool IsLockedOut(const v1::EdgeStatus& edge, const AuthorityDirectory& authority, uint64_t now_ms) {
  const std::string& issuer = edge.report().issuer_key_id();
  const bool is_issuer_dropped = authority.stage() == AuthorityDirectory::Stage::kAlone &&
                                 !issuer.empty() && issuer != authority.newest().key_id();
  return (is_issuer_dropped && !edge.connected()) || edge.certificate_expires_at_ms() < now_ms;
}

absl::Status PublishAuthority(const AuthorityDirectory& authority, Client& hub, Session& session) {
  if (authority.stage() == AuthorityDirectory::Stage::kAlone) return absl::OkStatus();
  const node::Certificate& newest = authority.newest();
  const node::NextAuthority next{newest.key_id(), newest.ToPem() + authority.EndorseNewest()};
  SLIP_RETURN_IF_ERROR(PutKey(std::string(node::kNextAuthorityKey), ToString(next),
                              absl::ToUnixMillis(newest.expires_at()), hub));
  if (session.format == OutputFormat::kTable)
    session.out << "published the new authority " << newest.SubjectInWords() << "\n";
  return absl::OkStatus();
}

}  // namespace

bool IsOfEdge(const node::Identity& identity) {
  const auto& grants = identity.grants.list();
  return std::any_of(grants.begin(), grants.end(), [](const node::Grant& grant) {
    return absl::StartsWith(grant.prefix, node::kAnchorPrefix);
  });
}

absl::StatusOr<ExitCode> PublishRenewals(const AuthorityDirectory& authority,
                                         const std::vector<std::string>& names,
                                         absl::Duration valid_for, Session& session) {
  const absl::Time now = absl::Now();
  SLIP_ASSIGN_OR_RETURN(const std::vector<node::Certificate> living, authority.Living(now));
  SLIP_ASSIGN_OR_RETURN(const ByName edges, FindEdgeCertificates(living, names));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> hub, ConnectAt(v1::LEVEL_QUORUM, session));
  SLIP_ASSIGN_OR_RETURN(const v1::ListEdgesResponse fleet, hub->ListEdges());
  std::set<std::string> used_key_ids;
  for (const v1::EdgeStatus& edge : fleet.edges())
    used_key_ids.insert(edge.report().certificate_key_id());

  SLIP_RETURN_IF_ERROR(PublishAuthority(authority, *hub, session));
  std::set<std::string> renewed_key_ids;
  Json all = Json::array();
  for (const auto& [name, certificates] : edges) {
    for (const node::Certificate* const earlier : ChooseRenewed(certificates, used_key_ids)) {
      // An older key stays the older one, so that it runs out once nobody uses it.
      const bool is_older = earlier->begins_at() < certificates.front()->begins_at();
      const absl::Time at = is_older ? now - absl::Seconds(1) : now;
      SLIP_ASSIGN_OR_RETURN(const node::Certificate made, authority.Renew(*earlier, valid_for, at));
      const int64_t end_ms = absl::ToUnixMillis(made.expires_at());
      SLIP_RETURN_IF_ERROR(
          PutKey(node::RenewalKeyOf(name, made.key_id()), made.ToPem(), end_ms, *hub));
      renewed_key_ids.insert(made.key_id());
      all.push_back({{"name", name}, {"serial", made.serial()}, {"expires_at_ms", end_ms}});
      if (session.format == OutputFormat::kTable)
        session.out << "published a certificate for " << name << ", until " << made.LastDay()
                    << "\n";
    }
  }
  session.out << (session.format == OutputFormat::kJson
                      ? Line({{"published", all}})
                      : "Each edge takes its own at its next check-in.\n");
  std::vector<std::string> missed;
  for (int index = 0; index < fleet.edges_size(); ++index) {
    const v1::EdgeStatus& edge = fleet.edges(index);
    const std::string& key_id = edge.report().certificate_key_id();
    if (key_id.empty() || (!names.empty() && !edges.contains(edge.name()))) continue;
    const bool is_left_out = edges.contains(edge.name()) && !renewed_key_ids.contains(key_id);
    if (is_left_out || IsLockedOut(edge, authority, fleet.clock_ms()))
      missed.push_back(LabelOfEdge(fleet, index));
  }
  if (missed.empty()) return ExitCode::kOk;
  return absl::FailedPreconditionError(absl::StrCat(
      "the certificate in use is NOT renewed at ", ListEdgeLabels(missed),
      ", as it has ended, is revoked, is of a dropped authority, or has other grants than the "
      "newest of that name\nhint: make its directory again with slipctl cert client --replace, and "
      "copy that there; if you have done so, try again once that edge has checked in; slipctl "
      "mirror remove --edge forgets an edge that is gone for good"));
}

}  // namespace slipstream::cli
