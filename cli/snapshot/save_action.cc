#include "cli/snapshot/save_action.h"

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/client/backup_node.h"
#include "cli/client/client.h"
#include "cli/snapshot/snapshot_words.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "node/backup/if_behind.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

void ShowSaved(const v1::SaveSnapshotResponse& saved, const std::string& endpoint,
               Session& session) {
  const std::string root = absl::BytesToHexString(saved.root());
  if (session.format == OutputFormat::kJson) {
    Json json{{"path", saved.path()}, {"root", root}, {"keys", saved.key_count()}};
    if (!saved.node_name().empty()) json["node"] = saved.node_name();
    if (!saved.host_name().empty()) json["host"] = saved.host_name();
    json["endpoint"] = endpoint;
    session.out << Line(json);
  } else if (session.format == OutputFormat::kRaw) {
    session.out << saved.path() << "\n";
  } else {
    session.out << (saved.was_there() ? "already there: " : "saved ") << Escape(saved.path())
                << ", " << FormatCount(saved.key_count(), "key", "keys") << ", root " << root
                << "\nit is on "
                << (saved.host_name().empty() ? "" : Escape(saved.host_name()) + ", ")
                << "the host of the node at " << endpoint << "\n";
  }
}

}  // namespace

absl::StatusOr<ExitCode> SaveAction::Run(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const std::string directory, AbsolutePath(directory_));
  if (!IsUtf8(directory)) {
    return UsageError(absl::StrCat(Quote(directory), " is not UTF-8, as the protocol wants it"));
  }
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, ConnectTimeout(session)));
  v1::SaveSnapshotResponse saved;
  const auto ask = [&](node::IfBehind if_behind) -> absl::Status {
    v1::SaveSnapshotRequest request;
    request.set_directory(directory);
    request.set_force(if_behind == node::IfBehind::kAllow);
    SLIP_ASSIGN_OR_RETURN(saved, client->SaveSnapshot(request, session.timeout));
    return absl::OkStatus();
  };
  SLIP_RETURN_IF_ERROR(AskNodesForBackup(*client, session, allow_behind_.value(), ask));
  WarnOfLostRecords(saved.path(), saved.lost_record_count(), session.error);
  ShowSaved(saved, client->endpoint(), session);
  return ExitCode::kOk;
}

void SaveAction::Register(CommandLine& line, CLI::App& snapshot) {
  CLI::App& command = line.AddAction(
      snapshot,
      {.name = "save",
       .help = {.summary = "Save a snapshot on the node's own host",
                .details = "The snapshot becomes DIR/slip-..., named by its root. Full segments "
                           "of the log are hard links.\nA node that is recovering, stale or far "
                           "behind refuses, and the next endpoint is asked.",
                .examples = {"slipctl snapshot save /backup",
                             "slipctl snapshot save /backup -o json --endpoint 127.0.0.1:7401"}},
       .timeout = kSnapshotTimeout,
       .has_raw_output = true},
      [this](Session& session) { return Run(session); });
  command.add_option("DIR", directory_, "Destination directory, on the node's host")->required();
  allow_behind_.AddTo(command);
}

}  // namespace slipstream::cli
