#include "cli/snapshot/fetch_action.h"

#include <sys/stat.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/arguments.h"
#include "base/digest.h"
#include "base/status_macros.h"
#include "cli/client/backup_node.h"
#include "cli/fetch/backup_directory.h"
#include "cli/fetch/fetch_run.h"
#include "cli/fetch/share_file_system.h"
#include "cli/snapshot/snapshot_words.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kSilenceMax = absl::Seconds(30);

void ShowFetched(const FetchedSnapshot& fetched, const std::vector<std::string>& pruned,
                 Session& session) {
  const node::SnapshotInfo& info = fetched.info;
  if (session.format == OutputFormat::kJson) {
    Json json = SnapshotJson(info);
    json["moved_bytes"] = fetched.moved_bytes;
    json["reused_bytes"] = fetched.reused_bytes;
    json["pruned"] = pruned;
    session.out << Line(json);
  } else if (session.format == OutputFormat::kRaw) {
    session.out << info.path << "\n";
  } else {
    session.out << "fetched " << Escape(info.path) << ", "
                << FormatCount(info.file.header.key_count, "key", "keys") << ", root "
                << base::ToHex(info.file.header.root) << "\nit was " << DescribeOrigin(info)
                << "\nmoved " << FormatBytes(fetched.moved_bytes) << ", reused "
                << FormatBytes(fetched.reused_bytes) << "\n";
    for (const std::string& path : pruned) session.out << "pruned " << Escape(path) << "\n";
  }
}

}  // namespace

absl::StatusOr<ExitCode> FetchAction::Run(Session& session) const {
  uint32_t keep_count = 0;
  if (!keep_.empty() && (!absl::SimpleAtoi(keep_, &keep_count) || keep_count == 0)) {
    return UsageError(absl::StrCat("--keep: ", Quote(keep_), " is not a positive integer"));
  }
  SLIP_ASSIGN_OR_RETURN(const std::string path, AbsolutePath(directory_));
  // A snapshot holds all keys and values.
  ::umask(S_IRWXG | S_IRWXO);
  ShareFileSystem disk;
  const absl::StatusOr<std::unique_ptr<BackupDirectory>> directory =
      BackupDirectory::Open(&disk, path, &session.error);
  if (!directory.ok()) return OfThisMachine(directory.status());
  SLIP_ASSIGN_OR_RETURN(const FetchedSnapshot fetched,
                        FetchSnapshot(&disk, **directory, allow_behind_.value(), session));
  // Of a forced one, the choice of the node has warned.
  if (!fetched.info.was_forced()) WarnIfIncomplete(fetched.info, session.error);
  std::vector<std::string> pruned;
  const auto note = [&pruned](const std::string& each) { pruned.push_back(each); };
  const auto keys = fetched.completeness.Check().ok() ? BackupDirectory::Keys::kAll
                                                      : BackupDirectory::Keys::kSomeMissing;
  const absl::Status status = keep_count == 0
                                  ? absl::OkStatus()
                                  : (*directory)->Prune(fetched.info, keys, keep_count, note);
  ShowFetched(fetched, pruned, session);
  if (!status.ok()) {
    return absl::UnknownError(absl::StrCat(
        "the snapshot is whole, but an earlier one was not pruned: ", status.message()));
  }
  SLIP_RETURN_IF_ERROR(fetched.completeness.Conclude(allow_behind_.value(), session.error));
  return ExitCode::kOk;
}

void FetchAction::Register(CommandLine& line, CLI::App& snapshot) {
  CLI::App& command = line.AddAction(
      snapshot,
      {.name = "fetch",
       .help = {.summary = "Download a snapshot of a node to this machine",
                .details =
                    "The snapshot is verified and stored as DIR/slip-DATE-ROOT. Transfers are\n"
                    "incremental against earlier snapshots in DIR, yet each is self-contained. If\n"
                    "interrupted, run it again to resume. A reader's certificate is enough.",
                .examples = {"slipctl snapshot fetch /backup",
                             "slipctl snapshot fetch /backup --keep 7 -o raw"}},
       .timeout = kSilenceMax,
       .has_raw_output = true},
      [this](Session& session) { return Run(session); });
  command.add_option("DIR", directory_, "Destination directory, on this machine")->required();
  command
      .add_option("--keep", keep_,
                  "Keep only the newest COUNT fetched snapshots of this\n"
                  "cluster, plus renamed ones and those with writes\n"
                  "that the new one lacks")
      ->type_name("COUNT")
      ->check(base::WhyNoValue);
  allow_behind_.AddTo(command);
}

}  // namespace slipstream::cli
