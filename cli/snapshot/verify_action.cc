#include "cli/snapshot/verify_action.h"

#include <string>

#include "base/digest.h"
#include "base/status_macros.h"
#include "cli/snapshot/snapshot_words.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "node/backup/merkle_entry_hasher.h"
#include "node/backup/snapshot_info.h"
#include "node/backup/snapshot_marks.h"
#include "storage/io/posix_file_system.h"
#include "storage/snapshot/snapshot_reader.h"

namespace slipstream::cli {
namespace {

absl::StatusOr<node::SnapshotInfo> Verify(const std::string& path) {
  storage::PosixFileSystem disk;
  node::MerkleEntryHasher hasher;
  SLIP_ASSIGN_OR_RETURN(node::SnapshotInfo info, node::ReadSnapshotInfo(&disk, path));
  SLIP_RETURN_IF_ERROR(storage::VerifySnapshot(&disk, path, {}, hasher).status());
  SLIP_RETURN_IF_ERROR(node::VerifySnapshotMarks(&disk, path));
  return info;
}

}  // namespace

absl::StatusOr<ExitCode> VerifyAction::Run(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const std::string path, AbsolutePath(path_));
  const absl::StatusOr<node::SnapshotInfo> info = Verify(path);
  if (!info.ok()) return OfThisMachine(info.status());
  WarnIfIncomplete(*info, session.error);
  const std::string root = base::ToHex(info->file.header.root);
  if (session.format == OutputFormat::kJson) {
    session.out << Line(SnapshotJson(*info));
  } else if (session.format == OutputFormat::kRaw) {
    session.out << root << "\n";
  } else {
    session.out << "verified " << path << ", "
                << FormatCount(info->file.header.key_count, "key", "keys") << ", root " << root
                << "\nit was " << DescribeOrigin(*info) << "\n";
  }
  return ExitCode::kOk;
}

void VerifyAction::Register(CommandLine& line, CLI::App& snapshot) {
  CLI::App& command = line.AddAction(
      snapshot,
      {.name = "verify",
       .help = {.summary = "Check a snapshot, and say when and where it was made",
                .details = "Reads all of the snapshot, needs no server and changes nothing. "
                           "Exits with 7 if anything\ndiffers, saying what.",
                .examples = {"slipctl snapshot verify /backup/slip-0123456789abcdef",
                             "slipctl snapshot verify /backup/latest -o json"}},
       .has_raw_output = true},
      [this](Session& session) { return Run(session); });
  command.add_option("PATH", path_, "The snapshot, on this machine")->required();
}

}  // namespace slipstream::cli
