#include "cli/inspect/inspect_marks.h"

#include <string>
#include <vector>

#include "base/status_macros.h"
#include "base/version.h"
#include "cli/terminal/duration.h"
#include "node/files/marks_file.h"

namespace slipstream::cli {
namespace {

InspectTable PeersTable(const std::vector<gossip::Sighting>& peers, uint64_t limit) {
  InspectTable table{.name = "peers",
                     .columns = {"node_id", "actor", "durable_lsn", "rolled_back"}};
  for (const gossip::Sighting& peer : peers) {
    table.AddRow({InspectId(peer.node_id), InspectId(peer.actor), peer.lsn, peer.is_rolled_back},
                 limit);
  }
  return table;
}

}  // namespace

InspectTable VersionsTable(const std::string& name, const gossip::Token& versions, uint64_t limit) {
  InspectTable table{.name = name, .columns = {"actor", "hlc", "time"}};
  for (const base::Version& version : versions) {
    table.AddRow({InspectId(version.actor), InspectId(version.hlc),
                  DescribeTime(base::TimeFromHlc(version.hlc))},
                 limit);
  }
  return table;
}

absl::StatusOr<InspectReport> InspectMarks(const InspectSource& source,
                                           const InspectOptions& options) {
  InspectReport report{.kind = "marks", .file_bytes = source.size()};
  SLIP_ASSIGN_OR_RETURN(const auto file, DecodeSealed(source, node::DecodeMarksFile, report));
  if (!file.has_value()) return report;
  report.header = {{"actor", InspectId(file->actor)},
                   {"lsn", file->lsn},
                   {"votes", file->votes},
                   {"exact", file->is_exact}};
  report.tables = {VersionsTable("marks", file->marks.All(), options.limit),
                   VersionsTable("ahead", file->ahead, options.limit),
                   VersionsTable("base", file->base, options.limit),
                   VersionsTable("line", file->line, options.limit),
                   PeersTable(file->others, options.limit)};
  return report;
}

}  // namespace slipstream::cli
