#include "cli/mirror/edge_authorities.h"

#include <algorithm>
#include <ostream>
#include <set>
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
  std::vector<std::string> unknown;  // They are away.
};

bool IsReady(const v1::EdgeReport& report, const std::string& key_id, EdgeNeed need) {
  const auto& trusted = report.authority_key_ids();
  return need == EdgeNeed::kTrust
             ? std::find(trusted.begin(), trusted.end(), key_id) != trusted.end()
             : report.issuer_key_id() == key_id;
}

UnreadyEdges FindUnready(const std::set<std::string>& edges, const v1::ListEdgesResponse& fleet,
                         const std::string& key_id, EdgeNeed need) {
  UnreadyEdges unready;
  std::set<std::string> unseen = edges;
  for (int index = 0; index < fleet.edges_size(); ++index) {
    const v1::EdgeStatus& edge = fleet.edges(index);
    unseen.erase(edge.name());
    if (!edges.contains(edge.name()) || IsReady(edge.report(), key_id, need)) continue;
    (edge.connected() ? unready.connected : unready.unknown).push_back(LabelOfEdge(fleet, index));
  }
  for (const std::string& name : unseen) unready.unknown.push_back(name);
  return unready;
}

}  // namespace

absl::Status CheckEdges(const std::set<std::string>& edges, const node::Certificate& authority,
                        EdgeNeed need, const Session& session, std::ostream& notes) {
  SLIP_ASSIGN_OR_RETURN(const auto hub, Client::Connect(session));
  SLIP_ASSIGN_OR_RETURN(const v1::ListEdgesResponse fleet, hub->ListEdges());
  const UnreadyEdges unready = FindUnready(edges, fleet, authority.key_id(), need);
  const absl::string_view lack =
      need == EdgeNeed::kTrust ? "the new authority" : "a certificate of the new authority";
  if (!unready.connected.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "these edges do not have ", lack, " yet: ", ListEdgeLabels(unready.connected),
        "\nhint: run slipctl cert renew --publish, and repeat this command after their next "
        "check-in; if that does not help, slipctl status says why"));
  }
  if (!unready.unknown.empty()) {
    notes << "slipctl: warning: these edges are away or do not say whether they have " << lack
          << ", and otherwise need a new directory from cert client --replace: "
          << absl::StrJoin(unready.unknown, ", ") << "\n";
  }
  return absl::OkStatus();
}

}  // namespace slipstream::cli
