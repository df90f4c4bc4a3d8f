#include "cli/snapshot/verify_action.h"

#include <cstdint>
#include <string>

#include "absl/time/clock.h"
#include "base/digest.h"
#include "base/status_macros.h"
#include "cli/offline/snapshot_keys.h"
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

// Also counts the values that were dropped although they have not expired. Not thread-safe.
class LossCountingHasher final : public storage::EntryHasher {
 public:
  void Add(const storage::Entry& entry) override {
    if (entry.value_dropped && !storage::IsExpired(entry.expires_at_ms, now_)) ++lost_count_;
    hasher_.Add(entry);
  }
  base::Digest Finish() override { return hasher_.Finish(); }

  uint64_t lost_count() const { return lost_count_; }

 private:
  const absl::Time now_ = absl::Now();
  node::MerkleEntryHasher hasher_;
  uint64_t lost_count_ = 0;
};

absl::StatusOr<node::SnapshotInfo> Verify(const std::string& path, storage::EntryHasher& hasher) {
  storage::PosixFileSystem disk;
  SLIP_ASSIGN_OR_RETURN(node::SnapshotInfo info, node::ReadSnapshotInfo(&disk, path));
  SLIP_ASSIGN_OR_RETURN(info.file, storage::VerifySnapshot(&disk, path, {}, hasher));
  SLIP_RETURN_IF_ERROR(node::VerifySnapshotMarks(&disk, path));
  return info;
}

}  // namespace

absl::StatusOr<ExitCode> VerifyAction::Run(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const std::string path, AbsolutePath(path_));
  LossCountingHasher hasher;
  const absl::StatusOr<node::SnapshotInfo> info = Verify(path, hasher);
  if (!info.ok()) return OfThisMachine(info.status());
  WarnIfIncomplete(*info, session.error);
  if (hasher.lost_count() != 0)
    session.error << "slipctl: warning: " << DescribeLostValues(hasher.lost_count()) << "\n";
  const std::string root = base::ToHex(info->file.header.root);
  if (session.format == OutputFormat::kJson) {
    Json json = SnapshotJson(*info);
    if (hasher.lost_count() != 0) json["lost_values"] = hasher.lost_count();
    session.out << Line(json);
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
       .help = {.summary = "Verify a snapshot, and show when and where it was made",
                .details =
                    "Reads the whole snapshot, needs no server and changes nothing. Exits with 7\n"
                    "if it is corrupt, and says where.",
                .examples = {"slipctl snapshot verify /backup/slip-0123456789abcdef",
                             "slipctl snapshot verify /backup/latest -o json"}},
       .has_raw_output = true},
      [this](Session& session) { return Run(session); });
  command.add_option("PATH", path_, "The snapshot, on this machine")->required();
}

}  // namespace slipstream::cli
