#include "node/edge/rollouts.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "node/edge/mirror_status.h"

namespace slipstream::node {
namespace {

bool Downloads(const v1::EdgeReport& report, const std::string& prefix) {
  return absl::c_any_of(report.mirrors(), [&prefix](const v1::MirrorStatus& mirror) {
    return !mirror.uploads() && absl::StartsWith(prefix, mirror.prefix());
  });
}

// Whether a sync of `prefix` may run at `edge` without a report.
bool MayHideHost(const v1::EdgeStatus& edge, const std::string& prefix) {
  if (!edge.connected() && !edge.awaited()) return false;
  if (!edge.has_report()) return true;
  const v1::EdgeReport& report = edge.report();
  const auto covers = [&prefix](const std::string& each) { return absl::StartsWith(prefix, each); };
  const auto is_of_prefix = [&prefix](const v1::FolderHost& each) {
    return each.report().prefix() == prefix;
  };
  return (Downloads(report, prefix) || absl::c_any_of(report.ungranted_prefixes(), covers)) &&
         (report.has_more_folders() || absl::c_none_of(report.folders(), is_of_prefix));
}

v1::FolderHost AtEdge(v1::FolderHost host, const v1::EdgeStatus& edge) {
  host.set_name(edge.name());
  host.set_program_version(edge.report().program_version());
  host.set_awaited(edge.awaited());
  const auto goes_on = [&host](const v1::FolderHost& each) {
    return each.report().prefix() == host.report().prefix() && !each.report().is_last();
  };
  if (!edge.connected() ||
      (host.report().is_last() && absl::c_any_of(edge.report().folders(), goes_on)))
    host.set_state(v1::HOST_STATE_AWAY);
  return host;
}

v1::HostState StateOf(const v1::FolderHost& host, const std::string& version) {
  const bool is_away = host.state() == v1::HOST_STATE_AWAY;
  if (!host.has_report()) return is_away ? v1::HOST_STATE_AWAY : v1::HOST_STATE_UNREPORTED;
  if (!version.empty() && host.report().refused_version() == version) return v1::HOST_STATE_REFUSES;
  // An old report may be wrong by now, as after a restore.
  const bool is_old = is_away || host.state() == v1::HOST_STATE_SILENT;
  if (is_old && !host.report().is_last()) return host.state();
  if (!version.empty() && host.report().version() == version) return v1::HOST_STATE_RUNS;
  return is_old ? host.state() : v1::HOST_STATE_BEHIND;
}

}  // namespace

void AddFolders(std::vector<v1::FolderHost> hosts, v1::EdgeReport& report) {
  constexpr size_t kSpareBytes = 64;  // For the numbers that are set later.
  const auto fits = [&report] {
    return report.ByteSizeLong() + kSpareBytes <= kEdgeReportBytesMax;
  };
  for (v1::FolderHost& host : hosts) {
    host.clear_name();
    if (Downloads(report, host.report().prefix())) *report.add_folders() = std::move(host);
  }
  for (const auto shorten : {&v1::FolderReport::clear_warning, &v1::FolderReport::clear_output,
                             &v1::FolderReport::clear_error}) {
    for (v1::FolderHost& host : *report.mutable_folders()) {
      if (fits()) return;
      (host.mutable_report()->*shorten)();
    }
  }
  while (!fits() && !report.folders().empty()) {
    report.mutable_folders()->RemoveLast();
    report.set_has_more_folders(true);
  }
}

absl::StatusOr<v1::ListRolloutsResponse> JudgeRollouts(
    const std::string& prefix, std::vector<v1::FolderHost> direct,
    absl::Span<const v1::EdgeStatus> edges,
    absl::FunctionRef<absl::StatusOr<PresentVersion>(const std::string&)> find_version) {
  std::map<std::string, std::vector<v1::FolderHost>> by_prefix;
  const auto add = [&](v1::FolderHost host) {
    if (prefix.empty() || host.report().prefix() == prefix)
      by_prefix[host.report().prefix()].push_back(std::move(host));
  };
  if (!prefix.empty()) by_prefix[prefix];
  for (v1::FolderHost& host : direct) {
    if (host.report().is_last()) host.set_state(v1::HOST_STATE_AWAY);
    add(std::move(host));
  }
  for (const v1::EdgeStatus& edge : edges) {
    for (const v1::FolderHost& host : edge.report().folders()) add(AtEdge(host, edge));
    if (!prefix.empty() && MayHideHost(edge, prefix)) by_prefix[prefix].push_back(AtEdge({}, edge));
  }
  v1::ListRolloutsResponse response;
  for (auto& [each, hosts] : by_prefix) {
    SLIP_ASSIGN_OR_RETURN(const PresentVersion present, find_version(each));
    v1::Rollout& rollout = *response.add_rollouts();
    rollout.set_prefix(each);
    rollout.set_version(present.id);
    rollout.set_age_ms(std::max<int64_t>(0, absl::ToInt64Milliseconds(present.age)));
    absl::c_sort(hosts, [](const v1::FolderHost& one, const v1::FolderHost& other) {
      return std::tie(one.name(), one.report().directory()) <
             std::tie(other.name(), other.report().directory());
    });
    for (v1::FolderHost& host : hosts) {
      host.set_state(StateOf(host, present.id));
      *rollout.add_hosts() = std::move(host);
    }
  }
  return response;
}

std::string HostStateName(v1::HostState state) {
  return absl::AsciiStrToLower(absl::StripPrefix(v1::HostState_Name(state), "HOST_STATE_"));
}

}  // namespace slipstream::node
