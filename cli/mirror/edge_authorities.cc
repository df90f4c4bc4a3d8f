#include "cli/mirror/edge_authorities.h"

#include <algorithm>
#include <map>
#include <ostream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/report/fleet_report.h"
#include "proto/slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

// By their labels.
struct UnreadyEdges {
  std::vector<std::string> connected;
  std::vector<std::string> unserved;  // They take no authority from the hub, and have no directory.
  std::vector<std::string> unknown;   // They are away, or do not say.
};

bool IsReady(const v1::EdgeReport& report, const std::string& key_id, EdgeNeed need) {
  const auto& trusted = report.authority_key_ids();
  return need == EdgeNeed::kTrust
             ? std::find(trusted.begin(), trusted.end(), key_id) != trusted.end()
             : report.issuer_key_id() == key_id;
}

UnreadyEdges FindUnready(const std::map<std::string, bool>& edges,
                         const v1::ListEdgesResponse& fleet, const std::string& key_id,
                         EdgeNeed need) {
  UnreadyEdges unready;
  std::map<std::string, bool> unseen = edges;
  for (int index = 0; index < fleet.edges_size(); ++index) {
    const v1::EdgeStatus& edge = fleet.edges(index);
    unseen.erase(edge.name());
    if (!edges.contains(edge.name()) || IsReady(edge.report(), key_id, need)) continue;
    const bool is_old = edge.report().authority_key_ids().empty();
    (is_old && !edges.at(edge.name()) ? unready.unserved
     : !is_old && edge.connected()    ? unready.connected
                                      : unready.unknown)
        .push_back(LabelOfEdge(fleet, index));
  }
  for (const auto& [name, has_directory] : unseen) unready.unknown.push_back(name);
  return unready;
}

}  // namespace

absl::Status CheckEdges(const std::map<std::string, bool>& edges,
                        const node::Certificate& authority, EdgeNeed need, const Session& session,
                        std::ostream& notes) {
  SLIP_ASSIGN_OR_RETURN(const auto hub, Client::Connect(session));
  SLIP_ASSIGN_OR_RETURN(const v1::ListEdgesResponse fleet, hub->ListEdges());
  const UnreadyEdges unready = FindUnready(edges, fleet, authority.key_id(), need);
  const absl::string_view lack =
      need == EdgeNeed::kTrust ? "the new authority" : "a certificate of the new authority";
  if (!unready.unserved.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("no directory is named for ", ListEdgeLabels(unready.unserved),
                     ", who would be locked out\nhint: before version 0.6.0, an edge takes no "
                     "authority from its "
                     "hub"));
  }
  if (!unready.connected.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "these edges do not have ", lack, " yet: ", ListEdgeLabels(unready.connected),
        "\nhint: run slipctl cert renew --publish, and repeat this command after their next "
        "check-in"));
  }
  if (!unready.unknown.empty()) {
    notes << "slipctl: warning: these edges are away or do not say whether they have " << lack
          << ", and otherwise need a new directory from cert client --replace: "
          << absl::StrJoin(unready.unknown, ", ") << "\n";
  }
  return absl::OkStatus();
}

}  // namespace slipstream::cli
