#include "cli/report/short_status.h"

#include "cli/report/epoch_report.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {

std::string ShortStatusTable(const v1::StatusResponse& status) {
  const std::string phase = PhaseName(status.epoch().phase());
  Table table({{""}, {""}});
  table.AddRow({"node", Escape(status.node_name())});
  table.AddRow({"version", Escape(status.program_version())});
  if (!phase.empty()) table.AddRow({"phase", phase});
  table.AddRow({"behind", status.backup().problem().empty() ? "no" : "yes"});
  table.AddRow({"quorum", status.replication().quorum_problem().empty() ? "yes" : "no"});
  return table.Render() + "\nThe rest needs a certificate for all keys.\n";
}

Json ShortStatusJson(const v1::StatusResponse& status) {
  return {{"limited", true},
          {"node_name", status.node_name()},
          {"program_version", status.program_version()},
          {"phase", PhaseName(status.epoch().phase())},
          {"behind", !status.backup().problem().empty()},
          {"quorum", status.replication().quorum_problem().empty()}};
}

}  // namespace slipstream::cli
