#include "cli/report/rollout_report.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "cli/report/fleet_report.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// Until then a version is on its way.
constexpr uint64_t kLagMinMs = 60'000;
constexpr size_t kTroublesShownMax = 5;

const char* DescribeHostState(v1::HostState state) {
  switch (state) {
    case v1::HOST_STATE_RUNS:
      return "current";
    case v1::HOST_STATE_REFUSES:
      return "refuses the new one";
    case v1::HOST_STATE_AWAY:
      return "away";
    case v1::HOST_STATE_SILENT:
      return "silent";
    case v1::HOST_STATE_UNREPORTED:
      return "no report";
    default:
      return "behind";
  }
}

// Returns the name of a host, with the folder if it has several.
std::string LabelOfHost(const v1::Rollout& rollout, int index) {
  const v1::FolderHost& host = rollout.hosts(index);
  const auto has_name = [&](int other) {
    return other >= 0 && other < rollout.hosts_size() && rollout.hosts(other).name() == host.name();
  };
  const bool has_several = host.has_report() && (has_name(index - 1) || has_name(index + 1));
  return has_several ? absl::StrCat(host.name(), ":", host.report().directory()) : host.name();
}

// Hosts mostly have the same trouble, which then stands once.
std::string HostTroublesText(const v1::Rollout& rollout) {
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> names_by_trouble;
  for (const v1::FolderHost& host : rollout.hosts()) {
    const v1::FolderReport& report = host.report();
    if (host.state() == v1::HOST_STATE_REFUSES)
      names_by_trouble[{report.error(), report.output()}].push_back(host.name());
    if (!report.warning().empty())
      names_by_trouble[{"warning: " + report.warning(), ""}].push_back(host.name());
  }
  std::string text;
  size_t count = 0;
  for (const auto& [trouble, names] : names_by_trouble) {
    if (++count > kTroublesShownMax) return text + "With -o json the others are shown too.\n";
    text += Wrap(absl::StrCat(ListEdgeLabels(names), ": ", Escape(trouble.first)), "- ");
    for (const absl::string_view line : absl::StrSplit(trouble.second, '\n', absl::SkipEmpty()))
      absl::StrAppend(&text, "    ", Escape(line), "\n");
  }
  return text;
}

}  // namespace

std::string NameHosts(const v1::Rollout& rollout, const std::set<v1::HostState>& states) {
  std::vector<std::string> names;
  for (int index = 0; index < rollout.hosts_size(); ++index) {
    if (states.contains(rollout.hosts(index).state())) names.push_back(LabelOfHost(rollout, index));
  }
  return ListEdgeLabels(names);
}

std::string HostsText(const v1::Rollout& rollout) {
  if (rollout.hosts().empty()) return "";
  std::map<std::pair<uint64_t, v1::HostState>, std::vector<std::string>, std::greater<>> groups;
  for (int index = 0; index < rollout.hosts_size(); ++index) {
    const v1::FolderHost& host = rollout.hosts(index);
    groups[{host.report().number(), host.state()}].push_back(LabelOfHost(rollout, index));
  }
  Table table({{"RUNS"}, {"STATE"}, {"COUNT", Table::Align::kRight}, {"HOSTS"}});
  for (const auto& [group, names] : groups) {
    table.AddRow(
        {group.first == 0 ? std::string(kEmptyCell) : absl::StrCat("version ", group.first),
         DescribeHostState(group.second), FormatCount(names.size()), ListEdgeLabels(names)});
  }
  const std::string troubles = HostTroublesText(rollout);
  return absl::StrCat(table.Render(), troubles.empty() ? "" : "\n", troubles);
}

Json HostsJson(const v1::Rollout& rollout) {
  Json hosts = Json::array();
  for (const v1::FolderHost& host : rollout.hosts()) {
    const v1::FolderReport& report = host.report();
    const bool refuses = host.state() == v1::HOST_STATE_REFUSES;
    const std::string& state = v1::HostState_Name(host.state());
    hosts.push_back({{"name", host.name()},
                     {"state", absl::AsciiStrToLower(absl::StripPrefix(state, "HOST_STATE_"))},
                     {"directory", report.directory()},
                     {"number", report.number()},
                     {"error", refuses ? report.error() : ""},
                     {"output", refuses ? report.output() : ""},
                     {"warning", report.warning()}});
  }
  return hosts;
}

void ExamineRollouts(const v1::ListRolloutsResponse& listed, Health& health) {
  for (const v1::Rollout& rollout : listed.rollouts()) {
    if (rollout.version().empty()) continue;
    const auto add = [&rollout](v1::HostState state, const char* what,
                                std::vector<std::string>& sentences) {
      const std::string names = NameHosts(rollout, {state});
      if (names.empty()) return;
      sentences.push_back(absl::StrCat("The present version of ", Quote(rollout.prefix()), what,
                                       names, "; slipctl rollout says more."));
    };
    add(v1::HOST_STATE_REFUSES, " is refused at ", health.tasks);
    add(v1::HOST_STATE_SILENT, " may not run, as sync is silent, at ", health.tasks);
    if (rollout.age_ms() >= kLagMinMs)
      add(v1::HOST_STATE_BEHIND, " does not run yet at ", health.tasks);
  }
}

}  // namespace slipstream::cli
