#include "cli/snapshot/list_action.h"

#include <algorithm>
#include <filesystem>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/snapshot/snapshot_words.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/json.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"
#include "node/backup/snapshot_info.h"
#include "storage/io/posix_file_system.h"

namespace slipstream::cli {
namespace {

std::string ListTable(const node::SnapshotList& list) {
  Table table({{"DATE"},
               {"NODE"},
               {"KEYS", Table::Align::kRight},
               {"SIZE", Table::Align::kRight},
               {"NAME"}});
  for (const node::SnapshotInfo& info : list.snapshots) {
    table.AddRow({DescribeMoment(info), Escape(info.file.node_name),
                  FormatCount(info.file.header.key_count), FormatBytes(info.bytes()),
                  Escape(std::filesystem::path(info.path).filename().string())});
  }
  return table.Render();
}

Json ListJson(const node::SnapshotList& list) {
  Json json{{"snapshots", Json::array()}, {"unusable", Json::array()}};
  for (const node::SnapshotInfo& info : list.snapshots) {
    json["snapshots"].push_back(SnapshotJson(info));
  }
  for (const node::UnusableSnapshot& each : list.unusable) {
    json["unusable"].push_back({{"path", each.path},
                                {"unfinished", each.is_unfinished},
                                {"error", std::string(each.error.message())}});
  }
  return json;
}

void Warn(const node::SnapshotList& list, std::ostream& error) {
  for (const node::SnapshotInfo& info : list.snapshots) WarnIfIncomplete(info, error);
  for (const node::UnusableSnapshot& each : list.unusable) {
    error << "slipctl: " << Escape(each.path)
          << (each.is_unfinished ? " is unfinished: it is being made, or was broken off"
                                 : absl::StrCat(" cannot be used: ", Escape(each.error.message())))
          << "\n";
  }
}

// Says why `directory` has nothing to show.
std::string ExplainEmpty(storage::FileSystem* fs, const std::string& directory) {
  if (!node::ReadSnapshotInfo(fs, directory).ok()) {
    return absl::StrCat("there is no snapshot in ", directory);
  }
  return absl::StrCat(directory, " is a snapshot itself; list the directory that holds it");
}

}  // namespace

absl::StatusOr<ExitCode> ListAction::Run(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const std::string directory, AbsolutePath(directory_));
  storage::PosixFileSystem disk;
  const absl::StatusOr<node::SnapshotList> list = node::ListSnapshots(&disk, directory);
  if (absl::IsNotFound(list.status())) {
    return absl::NotFoundError(absl::StrCat(directory, ": there is no such directory"));
  }
  if (!list.ok()) return OfThisMachine(list.status());
  if (session.format == OutputFormat::kJson) {
    session.out << Line(ListJson(*list));
  } else if (session.format == OutputFormat::kRaw) {
    for (const node::SnapshotInfo& info : list->snapshots) session.out << info.path << "\n";
  } else if (!list->snapshots.empty()) {
    session.out << ListTable(*list) << std::flush;
  } else if (list->unusable.empty()) {
    session.error << "slipctl: " << ExplainEmpty(&disk, directory) << "\n";
  }
  Warn(*list, session.error);
  const bool has_damage =
      std::any_of(list->unusable.begin(), list->unusable.end(),
                  [](const node::UnusableSnapshot& each) { return absl::IsDataLoss(each.error); });
  return has_damage ? ExitCode::kCorrupt : ExitCode::kOk;
}

void ListAction::Register(CommandLine& line, CLI::App& snapshot) {
  CLI::App& command = line.AddAction(
      snapshot,
      {.name = "list",
       .help = {.summary = "List the snapshots in a directory, oldest first",
                .details =
                    "Needs no server. Reads only each snapshot's metadata; verify reads all data.\n"
                    "Exits with 7 if it finds damage.",
                .examples = {"slipctl snapshot list /backup",
                             "slipctl snapshot list /backup -o raw | tail -n 1"}},
       .has_raw_output = true},
      [this](Session& session) { return Run(session); });
  command.add_option("DIR", directory_, "Directory of snapshots, on this machine")->required();
}

}  // namespace slipstream::cli
