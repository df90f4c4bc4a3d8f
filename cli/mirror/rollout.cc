#include "cli/mirror/rollout.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/mirror/edge_actions.h"
#include "cli/mirror/offers.h"
#include "cli/report/fleet_report.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// A silent node must leave time to ask another.
constexpr absl::Duration kRolloutCallTimeoutMax = absl::Seconds(15);

std::string NameEdges(const std::vector<std::string>& labels) {
  return absl::StrCat(FormatCount(labels.size(), "edge", "edges"), " (", ListEdgeLabels(labels),
                      ")");
}

// Not thread-safe.
class Rollout {
 public:
  explicit Rollout(std::string prefix) : prefix_(std::move(prefix)) {}

  // UNAVAILABLE while an edge may still come to agree. `hub` is at QUORUM.
  absl::Status Look(Client& hub) {
    if (hub.endpoint() != caught_up_) SLIP_RETURN_IF_ERROR(CatchUp(hub));
    SLIP_ASSIGN_OR_RETURN(const v1::ListEdgesResponse fleet, hub.ListEdges(request_));
    if (hub.endpoint() != caught_up_) return absl::UnavailableError("the hub's node has left");
    if (since_ms_ == 0) since_ms_ = fleet.clock_ms();
    edges_ = {};
    for (int index = 0; index < fleet.edges_size(); ++index)
      Sort(fleet.edges(index), LabelOfEdge(fleet, index));
    if (!edges_.behind.empty()) {
      return absl::UnavailableError(
          absl::StrCat(Quote(prefix_), " is not confirmed at ", NameEdges(edges_.behind)));
    }
    if (!edges_.awaited.empty()) {
      return absl::UnavailableError(absl::StrCat("a node of the hub has stopped or started, and ",
                                                 NameEdges(edges_.awaited),
                                                 " may still reconnect"));
    }
    // Beside a confirmed edge they only are named, or any certificate could fail a rollout.
    if (edges_.confirmed.empty() && !edges_.ungranted.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat(Quote(prefix_), " is confirmed nowhere, and its grant is missing at ",
                       NameEdges(edges_.ungranted), "; slipctl mirror list says more"));
    }
    if (edges_.stopped.empty()) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(Quote(prefix_), " is stopped at ",
                                                      NameEdges(edges_.stopped),
                                                      "; slipctl status says what to do"));
  }

  const RolloutEdges& edges() const { return edges_; }

 private:
  // The roots that count are of a node which has all that a majority had.
  absl::Status CatchUp(Client& hub) {
    SLIP_ASSIGN_OR_RETURN(const Offers offers, ReadCurrentOffers(hub));
    const auto overlaps = [this](const auto& offer) {
      return node::PrefixesOverlap(offer.first, prefix_);
    };
    if (std::none_of(offers.anchors.begin(), offers.anchors.end(), overlaps)) {
      return absl::FailedPreconditionError(
          absl::StrCat(Quote(prefix_), " is not mirrored; slipctl mirror list shows what is"));
    }
    caught_up_ = hub.endpoint();
    since_ms_ = 0;
    return absl::OkStatus();
  }

  void Sort(const v1::EdgeStatus& edge, const std::string& label) {
    if (!edge.has_report())
      return (edge.connected() ? edges_.unchecked : edges_.away).push_back(label);
    const auto overlaps = [this](const std::string& prefix) {
      return node::PrefixesOverlap(prefix, prefix_);
    };
    if (edge.connected() && std::ranges::any_of(edge.report().ungranted_prefixes(), overlaps))
      edges_.ungranted.push_back(label);
    bool is_meant = false;
    bool agrees = true;
    bool is_stopped = false;
    for (const v1::MirrorStatus& mirror : edge.report().mirrors()) {
      if (!overlaps(mirror.prefix())) continue;
      is_meant = true;
      if (mirror.uploads()) request_.set_roll_call(true);
      agrees = agrees && mirror.agreed_at_ms() >= since_ms_;
      is_stopped = is_stopped || mirror.phase() == v1::MIRROR_PHASE_STOPPED;
    }
    if (!is_meant) return;
    if (agrees) agreed_.insert(label);
    (agreed_.contains(label) ? edges_.confirmed
     : edge.awaited()        ? edges_.awaited
     : !edge.connected()     ? edges_.away
     : is_stopped            ? edges_.stopped
                             : edges_.behind)
        .push_back(label);
  }

  const std::string prefix_;
  v1::ListEdgesRequest request_;
  std::string caught_up_;         // The endpoint.
  uint64_t since_ms_ = 0;         // When it had done so, by its clock.
  std::set<std::string> agreed_;  // At any look: later changes do not count.
  RolloutEdges edges_;            // Of the last look.
};

}  // namespace

absl::StatusOr<ExitCode> AwaitRollout(const std::string& prefix, absl::Duration deadline,
                                      Client& client, Session& session) {
  SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse status,
                        client.Await({deadline, session.timeout}, [&] { return client.Status(); }));
  const bool is_edge = std::any_of(
      status.mirrors().begin(), status.mirrors().end(),
      [&prefix](const auto& mirror) { return node::PrefixesOverlap(mirror.prefix(), prefix); });
  if (is_edge) return AwaitMirrors(prefix, deadline, client, session);

  SLIP_ASSIGN_OR_RETURN(const RolloutEdges edges, AwaitEdgesAtHub(prefix, deadline, session));
  session.out << (session.format == OutputFormat::kJson ? Line(RolloutJson(edges))
                                                        : RolloutText(prefix, edges));
  return ExitCode::kOk;
}

absl::StatusOr<RolloutEdges> AwaitEdgesAtHub(const std::string& prefix, absl::Duration deadline,
                                             const Session& session) {
  Session calls = session;
  calls.timeout = std::min(session.timeout, kRolloutCallTimeoutMax);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> hub, ConnectAt(v1::LEVEL_QUORUM, calls));
  Rollout rollout(prefix);
  SLIP_RETURN_IF_ERROR(hub->Retry({deadline, session.timeout}, [&] { return rollout.Look(*hub); }));
  return rollout.edges();
}

std::string RolloutText(const std::string& prefix, const RolloutEdges& edges) {
  std::string text = absl::StrCat(Quote(prefix), " is confirmed at ",
                                  FormatCount(edges.confirmed.size(), "edge", "edges"), "\n");
  if (!edges.away.empty()) text += Wrap("away: " + NameEdges(edges.away));
  if (!edges.ungranted.empty()) text += Wrap("without the grant: " + NameEdges(edges.ungranted));
  if (!edges.unchecked.empty()) text += Wrap("unchecked: " + NameEdges(edges.unchecked));
  return text;
}

Json RolloutJson(const RolloutEdges& edges) {
  Json json = {
      {"confirmed", edges.confirmed}, {"away", edges.away}, {"unchecked", edges.unchecked}};
  if (!edges.ungranted.empty()) json["ungranted"] = edges.ungranted;
  return json;
}

}  // namespace slipstream::cli
