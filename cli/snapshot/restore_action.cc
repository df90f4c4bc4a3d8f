#include "cli/snapshot/restore_action.h"

#include <cstdint>
#include <ostream>
#include <string>

#include "absl/random/random.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "base/arguments.h"
#include "base/digest.h"
#include "base/random.h"
#include "base/status_macros.h"
#include "cli/snapshot/snapshot_words.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "node/backup/merkle_entry_hasher.h"
#include "node/backup/snapshot_info.h"
#include "node/backup/snapshot_marks.h"
#include "node/files/restored_file.h"
#include "storage/io/posix_file_system.h"
#include "storage/snapshot/snapshot_restore.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kPeersWin =
    "A peer that has later writes will delete or replace these keys again. To take a running "
    "cluster back, use `slipctl snapshot revert`.";

void ShowRestored(const node::SnapshotInfo& info, const std::string& directory, uint64_t node_id,
                  Session& session) {
  const std::string root = base::ToHex(info.file.header.root);
  if (session.format == OutputFormat::kJson) {
    Json json = SnapshotJson(info);
    json["path"] = directory;
    json["node_id"] = FormatId(node_id);
    session.out << Line(json);
  } else if (session.format == OutputFormat::kRaw) {
    session.out << root << "\n";
  } else {
    session.out << "restored " << directory << ", "
                << FormatCount(info.file.header.key_count, "key", "keys") << ", root " << root
                << ", as new node " << FormatId(node_id) << "\nthe snapshot was "
                << DescribeOrigin(info) << "\n"
                << Wrap(kPeersWin);
  }
}

// No key depends on `origin`, so damage to it must not keep a lost cluster from its data.
absl::StatusOr<node::SnapshotInfo> ReadInfo(storage::FileSystem* fs, const std::string& path,
                                            std::ostream& error) {
  absl::StatusOr<node::SnapshotInfo> whole = node::ReadSnapshotInfo(fs, path);
  if (!absl::IsDataLoss(whole.status())) return whole;
  SLIP_ASSIGN_OR_RETURN(node::SnapshotInfo info, node::ReadSnapshotInfoButOrigin(fs, path));
  error << "slipctl: warning: it is not known where the snapshot was made, nor whether its node "
        << "was behind: " << whole.status().message() << "\n";
  return info;
}

// Adds to the restored `directory` what a node can do without, and warns of what it cannot add.
void AddNodeFiles(storage::FileSystem* fs, const std::string& snapshot,
                  const storage::RestoredSnapshot& restored, const std::string& directory,
                  std::ostream& error) {
  const absl::Status marks = node::RestoreSnapshotMarks(fs, snapshot, restored, directory);
  if (!marks.ok()) {
    error << "slipctl: all keys are restored, but not the marks, so the first repair may take "
          << "longer: " << marks.message() << "\n";
  }
  const absl::Status noted = node::WriteRestoredFile(
      fs, directory,
      {.snapshot_at_ms = restored.file.header.created_at_ms,
       .snapshot_hlc = restored.file.header.last_hlc,
       .restored_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(absl::Now()))});
  if (!noted.ok()) {
    error << "slipctl: all keys are restored, but the node will not tell if its peers delete them "
          << "again: " << noted.message() << "\n";
  }
}

}  // namespace

absl::StatusOr<ExitCode> RestoreAction::Run(Session& session) const {
  if (data_directory_.empty()) return UsageError("say where to restore it to: --data-dir");
  SLIP_ASSIGN_OR_RETURN(const std::string path, AbsolutePath(path_));
  SLIP_ASSIGN_OR_RETURN(const std::string directory, AbsolutePath(data_directory_));
  storage::PosixFileSystem disk;
  absl::StatusOr<node::SnapshotInfo> info = ReadInfo(&disk, path, session.error);
  if (!info.ok()) return OfThisMachine(info.status());
  node::MerkleEntryHasher hasher;
  absl::BitGen seeds;
  base::Random rng(absl::Uniform<uint64_t>(seeds));
  const absl::StatusOr<storage::RestoredSnapshot> restored =
      storage::RestoreSnapshot(&disk, path, directory, &rng, absl::Now(), hasher);
  if (!restored.ok()) return OfThisMachine(restored.status());
  info->file = restored->file;
  WarnIfIncomplete(*info, session.error);
  AddNodeFiles(&disk, path, *restored, directory, session.error);
  ShowRestored(*info, directory, restored->node_id, session);
  return ExitCode::kOk;
}

void RestoreAction::Register(CommandLine& line, CLI::App& snapshot) {
  CLI::App& command = line.AddAction(
      snapshot,
      {.name = "restore",
       .help = {.summary = "Create a new node's data directory from a snapshot",
                .details =
                    "For disaster recovery; needs no server. Keys deleted since the snapshot are\n"
                    "deleted again when the new node meets a member that has those deletes. To\n"
                    "undo a mistake in a running cluster, use slipctl snapshot revert.",
                .examples = {"slipctl snapshot restore /backup/slip-0123456789abcdef "
                             "--data-dir /data",
                             "slipctl snapshot restore latest --data-dir new -o json"}},
       .has_raw_output = true},
      [this](Session& session) { return Run(session); });
  command.add_option("PATH", path_, "The snapshot, on this machine")->required();
  command.add_option("--data-dir", data_directory_, "Destination: a new or empty directory")
      ->type_name("DIRECTORY")
      ->check(base::WhyNoValue);
}

}  // namespace slipstream::cli
