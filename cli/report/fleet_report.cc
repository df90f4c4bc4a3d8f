#include "cli/report/fleet_report.h"

#include <algorithm>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "base/old_programs.h"
#include "cli/report/mirror_report.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"
#include "gossip/marks/troubles.h"

namespace slipstream::cli {
namespace {

constexpr size_t kNamedEdgesMax = 5;

std::string DescribeCopy(const v1::EdgeStatus& edge) {
  if (!edge.connected()) return edge.agrees() ? "agreed then" : "was behind";
  switch (edge.state()) {
    case v1::EDGE_STATE_STOPPED:
      return "is stopped";
    case v1::EDGE_STATE_HELD_UP:
      return "is held up";
    case v1::EDGE_STATE_UNCHECKED:
      return "is unchecked";
    default:
      return edge.agrees() ? "agrees" : "is behind";
  }
}

std::string DescribeVersion(const v1::EdgeStatus& edge) {
  return edge.has_report() ? Escape(edge.report().program_version()) : "unknown";
}

// Adds one sentence that names the edges to which `applies` does, if there are any.
void AddSome(const v1::ListEdgesResponse& fleet,
             absl::FunctionRef<bool(const v1::EdgeStatus&)> applies, absl::string_view before,
             absl::string_view after, std::vector<std::string>& sentences) {
  std::vector<std::string> labels;
  for (int index = 0; index < fleet.edges_size(); ++index) {
    if (applies(fleet.edges(index))) labels.push_back(LabelOfEdge(fleet, index));
  }
  if (labels.empty()) return;
  sentences.push_back(absl::StrCat(before, labels.size() == 1 ? "the edge " : "the edges ",
                                   ListEdgeLabels(labels), after));
}

void AddEdgeProblems(const v1::ListEdgesResponse& fleet, std::vector<std::string>& tasks) {
  uint64_t count = 0;
  for (int index = 0; index < fleet.edges_size(); ++index) {
    const v1::EdgeStatus& edge = fleet.edges(index);
    if (!edge.connected() || edge.problem().empty() || ++count > kNamedEdgesMax) continue;
    const std::string label = Escape(LabelOfEdge(fleet, index));
    std::string& task =
        tasks.emplace_back(absl::StrCat("At the edge ", label, ", ", Escape(edge.problem()), "."));
    if (edge.state() != v1::EDGE_STATE_STOPPED) continue;
    absl::StrAppend(&task, " If that machine is the right one, run: slipctl mirror resume --edge ",
                    label);
  }
  if (count <= kNamedEdgesMax) return;
  tasks.push_back(
      absl::StrCat(FormatCount(count - kNamedEdgesMax, "more edge is", "more edges are"),
                   " stopped or held up; slipctl mirror list says why."));
}

void AddEdgeMachines(const v1::ListEdgesResponse& fleet, std::vector<std::string>& tasks) {
  using Edge = const v1::EdgeStatus&;
  AddSome(
      fleet, [](Edge edge) { return edge.connected() && !edge.has_report(); },
      "No report comes from ",
      absl::StrCat(", so nothing checks its copy. If its version is before 0.6.0, ",
                   base::kHowToUpgrade, "."),
      tasks);
  AddSome(
      fleet, [](Edge edge) { return edge.connected() && edge.report().disk_is_nearly_full(); },
      "The disk is nearly full at ", ". Give it room: a full edge takes no puts.", tasks);
  AddSome(
      fleet, [](Edge edge) { return edge.connected() && edge.report().damaged_key_count() > 0; },
      "Keys are damaged on the disk of ",
      ". An edge fetches those that the hub has; check the disk.", tasks);
  AddSome(
      fleet, [](Edge edge) { return edge.connected() && edge.clock_error_ms() != 0; },
      "The clock differs from the hub's by more than a minute at ", ". Set it right.", tasks);
}

void AddEdgeCertificates(const v1::ListEdgesResponse& fleet, std::vector<std::string>& tasks) {
  const auto ends_by = [](const v1::EdgeStatus& edge, uint64_t time_ms) {
    const uint64_t end_ms = edge.certificate_expires_at_ms();
    return end_ms != 0 && end_ms <= time_ms;
  };
  const uint64_t now_ms = fleet.clock_ms();
  const uint64_t soon_ms = now_ms + absl::ToInt64Milliseconds(gossip::kRenewalNotice);
  const auto ends_soon = [&](const auto& edge) {
    return ends_by(edge, soon_ms) && !ends_by(edge, now_ms);
  };
  const std::string soon = absl::StrCat("The certificate ends within ",
                                        DescribeDuration(gossip::kRenewalNotice), " at ");
  AddSome(fleet, ends_soon, soon,
          ". An edge that connects before then takes a new one from: slipctl cert renew --publish",
          tasks);
  AddSome(
      fleet, [&](const auto& edge) { return ends_by(edge, now_ms); },
      "The certificate has ended at ",
      ". Copy a new one there, or retire it with slipctl mirror remove --edge.", tasks);
  const auto own_ends_soon = [soon_ms](const v1::EdgeStatus& edge) {
    const uint64_t end_ms = edge.report().node_certificate_expires_at_ms();
    return end_ms != 0 && end_ms <= soon_ms;
  };
  AddSome(fleet, own_ends_soon, "The certificate in --tls-dir ends soon or has ended at ",
          ". Renew it with the edge's own authority, and copy it there.", tasks);
}

}  // namespace

std::string LabelOfEdge(const v1::ListEdgesResponse& fleet, int index) {
  const v1::EdgeStatus& edge = fleet.edges(index);
  const auto has_name = [&](int other) {
    return other >= 0 && other < fleet.edges_size() && fleet.edges(other).name() == edge.name();
  };
  if (!has_name(index - 1) && !has_name(index + 1)) return edge.name();
  return absl::StrCat(edge.name(), "/", FormatId(edge.report().actor()).substr(0, 8));
}

std::string ListEdgeLabels(const std::vector<std::string>& labels) {
  const size_t count = std::min(labels.size(), kNamedEdgesMax);
  const std::string first = Escape(absl::StrJoin(labels.begin(), labels.begin() + count, ", "));
  if (count == labels.size()) return first;
  return absl::StrCat(first, " and ", FormatCount(labels.size() - count), " more");
}

std::string EdgesText(const v1::ListEdgesResponse& fleet, absl::Time now) {
  if (fleet.edges().empty()) return "No edge has connected yet.\n";
  Table table({{"EDGE"}, {"SEEN"}, {"COPY"}, {"VERSION"}});
  std::string problems;
  uint64_t connected_count = 0;
  uint64_t agreeing_count = 0;
  for (int index = 0; index < fleet.edges_size(); ++index) {
    const v1::EdgeStatus& edge = fleet.edges(index);
    const std::string label = Escape(LabelOfEdge(fleet, index));
    table.AddRow({label,
                  edge.connected()
                      ? "connected"
                      : TimeBetween(edge.seen_at_ms(), absl::ToUnixMillis(now)) + " ago",
                  DescribeCopy(edge), DescribeVersion(edge)});
    if (edge.connected()) ++connected_count;
    if (edge.connected() && edge.agrees() && edge.state() != v1::EDGE_STATE_UNCHECKED)
      ++agreeing_count;
    if (!edge.problem().empty())
      problems += Wrap(absl::StrCat(label, ": ", Escape(edge.problem())), "- ");
    for (const v1::FolderHost& host : edge.report().folders()) {
      if (host.report().refused_version().empty()) continue;
      problems += Wrap(absl::StrCat(label, ": refuses version ", host.report().refused_number(),
                                    " of ", Quote(host.report().prefix())),
                       "- ");
    }
  }
  return absl::StrCat(
      table.Render(), "\n", problems, FormatCount(fleet.edges_size(), "edge", "edges"), ": ",
      FormatCount(connected_count), " connected, ", FormatCount(agreeing_count), " in agreement\n");
}

Json EdgesJson(const v1::ListEdgesResponse& fleet) {
  Json all = Json::array();
  for (int index = 0; index < fleet.edges_size(); ++index) {
    const v1::EdgeStatus& edge = fleet.edges(index);
    const std::string& state = v1::EdgeState_Name(edge.state());
    all.push_back({{"name", edge.name()},
                   {"connected", edge.connected()},
                   {"seen_at_ms", edge.seen_at_ms()},
                   {"agrees", edge.agrees()},
                   {"problem", edge.problem()},
                   {"certificate_expires_at_ms", edge.certificate_expires_at_ms()},
                   {"label", LabelOfEdge(fleet, index)},
                   {"state", absl::AsciiStrToLower(absl::StripPrefix(state, "EDGE_STATE_"))}});
    if (!edge.has_report()) continue;
    const v1::EdgeReport& report = edge.report();
    all.back().update({{"version", report.program_version()},
                       {"node_id", FormatId(report.node_id())},
                       {"disk_free_bytes", report.disk_free_bytes()},
                       {"damaged_key_count", report.damaged_key_count()},
                       {"clock_error_ms", edge.clock_error_ms()},
                       {"mirrors", MirrorsJson(report.mirrors())}});
  }
  return all;
}

void ExamineFleet(const v1::ListEdgesResponse& fleet, Health& health) {
  AddEdgeProblems(fleet, health.tasks);
  AddEdgeMachines(fleet, health.tasks);
  AddEdgeCertificates(fleet, health.tasks);
  const auto has_expired_keys = [](const v1::EdgeStatus& edge) {
    const auto& mirrors = edge.report().mirrors();
    return std::any_of(mirrors.begin(), mirrors.end(),
                       [](const auto& mirror) { return mirror.expired_key_count() > 0; });
  };
  AddSome(fleet, has_expired_keys, "Keys have expired before their upload at ",
          ". With slipctl mirror add --keep the hub gets such keys too.", health.remarks);
  const auto keeps_undoing = [](const v1::EdgeStatus& edge) {
    const auto& mirrors = edge.report().mirrors();
    return edge.connected() && std::any_of(mirrors.begin(), mirrors.end(),
                                           [](const auto& each) { return each.keeps_undoing(); });
  };
  AddSome(fleet, keeps_undoing, "Writes of the hub's clients in an upload are undone by ",
          ". Change such keys at the edge. To consume them, acknowledge them in a downloaded "
          "prefix, and let the edge delete them.",
          health.remarks);
  AddSome(
      fleet, [](const v1::EdgeStatus& edge) { return !edge.connected(); },
      "The hub does not hear from ",
      ". An edge catches up by itself when it is back; slipctl mirror list says since when.",
      health.remarks);
}

}  // namespace slipstream::cli
